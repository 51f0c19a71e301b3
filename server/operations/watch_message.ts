/**
 * The options of a watch and the text of its messages, the same over HTTP and WebSocket.
 *
 * @module
 */

import type { Key, KeyRange, KvEvent } from "@raftkv/core/kv";
import { type ChunkedText, enclosed } from "../json/chunked_text.ts";
import { itemJson, keyJson } from "../json/kv_json.ts";
import { prevKvField } from "../json/txn_json.ts";
import type { RevisionFeed } from "../service/kv_service.ts";
import type { ApiError } from "@raftkv/core/api";
import { failureBody } from "./error_response.ts";
import { STEP_WORK, type Steps } from "../steps.ts";

/** The options of a watch. */
export interface Watch {
  readonly range: KeyRange;
  /** The first revision to send, which may be in the future. */
  readonly revision: number;
  /** Whether events include the previous value. */
  readonly prevKv: boolean;
  /** The kinds of events to send. */
  readonly kinds: readonly KvEvent["kind"][];
  /** The idle time after which the node sends a bookmark, in milliseconds. */
  readonly bookmarkMs: number;
}

/**
 * Writes the watched events of one revision as one message; null if there are none. A revision may
 * change thousands of keys, so the message is written in slices: the caller gives others a turn
 * after each.
 */
export function* eventsMessage(
  events: readonly KvEvent[],
  of: { readonly revision: number; readonly watch: Watch },
): Steps<string | null> {
  let json = "";
  let looked = 0;
  let sliceUnits = 0;
  for (const event of events) {
    for (const text of partsOf(event, of.watch)) {
      const part = typeof text === "string" ? text : yield* text;
      json += part === "{" && json !== "" ? ",{" : part;
      sliceUnits += part.length;
      if (sliceUnits < SLICE_UNITS) continue;
      sliceUnits = 0;
      yield STEP_WORK;
    }
    if (++looked % SLICE_EVENTS === 0) yield STEP_WORK;
  }
  return json === "" ? null : `{"type":"events","revision":${of.revision},"events":[${json}]}`;
}

/**
 * Returns the text of one event in parts, no two values in one part; nothing if the event is not
 * watched.
 */
function* partsOf(event: KvEvent, { range, kinds, prevKv }: Watch): Generator<ChunkedText> {
  const { kind, before } = event;
  if (!kinds.includes(kind) || !isIn(range, keyOf(event))) return;
  yield "{";
  yield kind === "put"
    ? enclosed(itemJson(event.record, { keysOnly: false }), ['"type":"put","kv":', ""])
    : `"type":"delete","key":${keyJson(event.key)}`;
  if (prevKv && event.isBeforeCut !== true) yield prevKvField(before);
  yield "}";
}

/**
 * Returns the bookmark of a watch whose next revision is `next`; null if the store has not reached
 * the revision before it.
 */
export function bookmarkAt(events: RevisionFeed, next: number): string | null {
  const revision = next - 1;
  return revision > events.revision ? null : bookmarkJson(revision);
}

/**
 * Says that the watch has received everything up to a revision.
 *
 * @param leaderId The leader that the node follows. WebSocket clients learn it from other messages.
 */
export function bookmarkJson(revision: number, leaderId?: string): string {
  const leader = leaderId === undefined ? "" : `,"leaderId":${JSON.stringify(leaderId)}`;
  return `{"type":"bookmark","revision":${revision}${leader}}`;
}

/** Says that the next revision was compacted. */
export function compactedAt(compactRevision: number): string {
  return `{"type":"compacted","compactRevision":${compactRevision}}`;
}

/** Says that the client may no longer read the watched keys. */
export function deniedJson(denial: ApiError): string {
  return JSON.stringify({ type: "denied", ...failureBody(denial) });
}

/** Whether a range includes a key. */
export function isIn({ start, end }: KeyRange, key: Key): boolean {
  return key >= start && (end === null || key < end);
}

/** Returns the key of an event. */
export function keyOf(event: KvEvent): Key {
  return event.kind === "put" ? event.record.key : event.key;
}

/** The number of events, and of characters, after which a slice of a message ends. */
export const SLICE_EVENTS = 256;
const SLICE_UNITS = 65_536;
