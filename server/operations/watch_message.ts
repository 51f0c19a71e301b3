// The options of a watch and the text of its messages, the same over HTTP and WebSocket.

import type { Key, KvEvent } from "@raftkv/core/kv";
import type { ChunkedText } from "../json/chunked_text.ts";
import { itemJson, keyToJsonString } from "../json/kv_json.ts";
import { prevKvField } from "../json/txn_json.ts";
import type { RangeWatch, RevisionFeed } from "../service/watches/revision_feed.ts";
import type { ApiError } from "@raftkv/core/api";
import { failureBody } from "../service/calls/error_response.ts";
import { type Steps, workUnitsForBytes } from "../steps.ts";

/** The options of a watch. `next` is the first revision to send, which may be in the future. */
export interface Watch extends Omit<RangeWatch, "id" | "session" | "isCurrent"> {
  /** The idle time after which the node sends a bookmark, in milliseconds. */
  readonly bookmarkMs: number;
}

/**
 * Writes the events of one revision as one JSON message, in steps. No step writes more than one
 * large value.
 */
export function* eventsMessage(
  events: readonly KvEvent[],
  revision: number,
  { previous }: Pick<Watch, "previous">,
): Steps<string> {
  let json = "";
  for (const event of events) {
    json += json === "" ? "{" : ",{";
    json += event.kind === "put"
      ? `"type":"put","kv":${yield* chunkedTextToString(
        itemJson(event.record, { keysOnly: false }),
      )}`
      : `"type":"delete","key":${keyToJsonString(event.key)}`;
    if (previous !== "none" && event.isBeforeCut !== true) {
      json += yield* chunkedTextToString(prevKvField(event.before));
    }
    json += "}";
    yield EVENT_WORK_UNITS + workUnitsForBytes(keyOfEvent(event).length);
  }
  return `{"type":"events","revision":${revision},"events":[${json}]}`;
}

function* chunkedTextToString(text: ChunkedText): Steps<string> {
  const json = typeof text === "string" ? text : yield* text;
  yield workUnitsForBytes(json.length);
  return json;
}

/**
 * Returns a bookmark message, which tells a watch that it has received all events up to a revision.
 *
 * @param leaderId The leader that the node follows. WebSocket clients learn it from other messages.
 */
export function bookmarkJson(revision: number, leaderId?: string): string {
  const leader = leaderId === undefined ? "" : `,"leaderId":${JSON.stringify(leaderId)}`;
  return `{"type":"bookmark","revision":${revision}${leader}}`;
}

/**
 * Returns the message that ends a watch: its next revision was compacted, or the client may no
 * longer read its keys.
 */
export function watchEndJson(
  notice: { readonly kind: "compacted" } | { readonly kind: "denied"; readonly denial: ApiError },
  { compactRevision }: RevisionFeed,
): string {
  const fields = notice.kind === "denied" ? failureBody(notice.denial) : { compactRevision };
  return JSON.stringify({ type: notice.kind, ...fields });
}

/** Returns the key of an event. */
export function keyOfEvent(event: KvEvent): Key {
  return event.kind === "put" ? event.record.key : event.key;
}

/** The work units that the scheduler counts for writing an event, besides those for its bytes. */
const EVENT_WORK_UNITS = 4;
