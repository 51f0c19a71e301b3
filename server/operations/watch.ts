// The schema of a watch, and the call that starts one.

import { ApiError, CompactedFailure } from "@raftkv/core/api";
import { keyAfter, type KeyRange } from "@raftkv/core/kv";
import { type StoreService, TIMEOUT_MS_DEFAULT } from "../service/services.ts";
import type { Watch } from "./watch_message.ts";
import {
  durationUpToMinuteSchema,
  enumSchema,
  integerSchema,
  key,
  strictBooleanSchema,
  timeout,
} from "./fields.ts";
import type { ServiceCall } from "../service/calls/service_call.ts";
import { parseKeyRange, RANGE_FIELDS } from "./keys.ts";
import { messageSchema, requestSchema } from "./operation.ts";
import { rangeReadPermission } from "./read.ts";

/** Watches keys. */
export const watch = requestSchema("watch", {
  fields: {
    key: key.optional().meta({ description: "The key to watch, instead of a range." }),
    ...RANGE_FIELDS,
    revision: integerSchema(1).optional().meta({
      description: "The first revision to send; by default the next one.",
    }),
    prevKv: strictBooleanSchema.optional().meta({
      description: "Whether events include the previous value.",
    }),
    only: enumSchema(["put", "delete"]).optional().meta({
      description: "Send only events of this kind.",
    }),
    bookmark: durationUpToMinuteSchema.optional().meta({
      description: "The idle time after which to send a bookmark; by default 10 s.",
    }),
    timeout,
  },
  failures: ["compacted"],
});

/** Cancels a watch. */
export const cancel = messageSchema("cancel", {
  watch: integerSchema(0).meta({ description: "The id of the message that started it." }),
});

/** A valid watch request. */
export type WatchRequest = ReturnType<typeof watch.parse>;

/**
 * Creates the call that finds the first revision of a watch.
 *
 * @throws {ApiError} `invalid_argument`
 */
export function watchCall(service: StoreService, request: WatchRequest): ServiceCall<Watch> {
  const { revision, prevKv = false, only, bookmark: bookmarkMs = BOOKMARK_IDLE_MS_DEFAULT } =
    request;
  const kinds = only === undefined ? ["put", "delete"] as const : [only];
  const range = watchedRange(request);
  const startAt = (first: number): Watch => {
    const { compactRevision } = service.events;
    if (first <= compactRevision) throw new CompactedFailure(compactRevision);
    return { ...range, kinds, previous: prevKv ? "first" : "none", next: first, bookmarkMs };
  };
  // A watch of new events must not miss a write that was acknowledged before it, so it needs a
  // linearizable read. A watch from a given revision still needs a stale read, since the tokens in
  // the node's state decide who may see the history.
  const consistency = revision === undefined ? "linearizable" : "stale";
  const { timeout: timeoutMs = TIMEOUT_MS_DEFAULT } = request;
  const respond = (reader: { readonly revision: number }) =>
    startAt(revision ?? reader.revision + 1);
  return {
    kind: "read",
    needs: rangeReadPermission(range),
    freshness: { consistency },
    timeoutMs,
    respond,
  };
}

function watchedRange(request: WatchRequest): KeyRange {
  const { key, prefix, start, end } = request;
  if (key === undefined) return parseKeyRange(request);
  if (prefix === undefined && start === undefined && end === undefined) {
    return { start: key, end: keyAfter(key) };
  }
  throw new ApiError("invalid_argument", "Specify only one of key, prefix, or start and end.");
}

/**
 * The default idle time after which a watch gets a bookmark. It is short enough that no proxy
 * closes the connection.
 */
const BOOKMARK_IDLE_MS_DEFAULT = 10_000;
