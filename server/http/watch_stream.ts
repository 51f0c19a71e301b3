// Watches over HTTP: a stream of every revision that changed a watched key, each once and in order,
// with bookmarks while nothing changes.
//
// The client pulls the stream. If the next revision was compacted meanwhile, the stream says so and ends.
//
// `ServerSentEventStream` of `@std/http` accepts messages before the client has read the last one,
// so a slow client would cost megabytes.

import { ApiError } from "@raftkv/core/api";
import type { Caller } from "@raftkv/core/kv";
import type { StoreService } from "../service/services.ts";
import { MultiWatchSession } from "../service/watches/range_watch.ts";
import type { RangeWatch } from "../service/watches/revision_feed.ts";
import { authorizeAndAwaitCall } from "../service/calls/service_call.ts";
import { watch as watchSchema, watchCall } from "../operations/watch.ts";
import type { RouteHandler } from "./context.ts";
import { requestFields } from "./request_fields.ts";
import { prefersMediaType, replyBytes } from "./response.ts";
import {
  bookmarkJson,
  eventsMessage,
  type Watch,
  watchEndJson,
} from "../operations/watch_message.ts";

/**
 * Starts a watch. It streams server-sent events, which browsers resume automatically, or
 * newline-delimited JSON.
 */
export const watchHandler: RouteHandler = async (c, route) => {
  const { service, caller } = c.get("raftkv");
  const asked = watchSchema.parse(await requestFields(c, route));
  const revision = revisionAfterLastEventId(c.req.header("last-event-id")) ?? asked.revision;
  const { result: watch } = await authorizeAndAwaitCall(
    service,
    watchCall(service, { ...asked, revision }),
    caller,
  );
  const isLines = prefersMediaType(c, "application/x-ndjson", { usual: "text/event-stream" });
  const stream = watchStream(service, watch, {
    caller,
    encode: isLines ? encodeNdjsonLine : encodeServerSentEvent,
  });
  // Python's `requests` reads any `text/*` without a charset as Latin-1.
  const type = isLines ? "application/x-ndjson" : "text/event-stream; charset=utf-8";
  return replyBytes(c, stream, { type, isEndless: true });
};

/** Returns the revision after the one in a `Last-Event-ID` header; null if there is no such header. */
function revisionAfterLastEventId(last: string | undefined): number | null {
  if (last === undefined) return null;
  const revision = /^\d{1,16}$/.test(last) ? Number(last) + 1 : NaN;
  if (Number.isSafeInteger(revision)) return revision;
  throw new ApiError("invalid_argument", "The Last-Event-ID header must be a revision number.");
}

/**
 * Returns the response stream of a watch. It lasts until the client disconnects, the node stops, or
 * the watch is compacted or denied. It also ends if it is idle while the node has no leader: such a
 * node misses revisions without knowing it, and another node may be able to serve the client.
 */
function watchStream(
  service: StoreService,
  asked: Watch,
  { caller, encode }: { readonly caller: Caller; readonly encode: typeof encodeServerSentEvent },
): ReadableStream<Uint8Array> {
  const session = new MultiWatchSession(service, caller, {
    nameOf: () => encode === encodeNdjsonLine ? "lines" : "events",
    isBatched: false,
    *build(events, revision) {
      return encode(yield* eventsMessage(events, revision, asked), { type: "events", revision });
    },
  });
  const { next, bookmarkMs } = asked;
  const watch: RangeWatch = { id: 0, session, isCurrent: false, ...asked };
  session.add(watch);
  service.monitor.streamedWatches++;
  const close = () => void (session.close() && service.monitor.streamedWatches--);
  const bookmark = (revision: number, leaderId?: string) =>
    encode(bookmarkJson(revision, leaderId), { type: "bookmark", revision });
  return new ReadableStream<Uint8Array>({
    start(controller) {
      // The client learns at once that the watch has begun, and from which revision on, unless that
      // bookmark would name a revision that the node has not reached.
      if (next - 1 <= service.events.revision) controller.enqueue(bookmark(next - 1));
    },
    async pull(controller) {
      let notice = await session.next(bookmarkMs);
      for (; notice.kind === "idle"; notice = await session.next(bookmarkMs)) {
        const leaderId = service.servingLeaderId;
        if (leaderId === null || session.isEnded) break;
        const told = session.revisionOf(watch);
        if (told <= service.events.revision) return controller.enqueue(bookmark(told, leaderId));
      }
      if (session.isClosed) return;
      if (notice.kind === "events") return controller.enqueue(notice.messages[0]!);
      if (notice.kind === "denied" || notice.kind === "compacted") {
        controller.enqueue(encode(watchEndJson(notice, service.events), { type: notice.kind }));
      }
      controller.close();
      close();
    },
    cancel: close,
  }, { highWaterMark: 0 });
}

/**
 * Encodes a server-sent event, with `revision` as its id. A browser resumes after the last id, so
 * the message that ends a watch has none.
 */
function encodeServerSentEvent(
  json: string,
  { type, revision }: { readonly type: string; readonly revision?: number },
): Uint8Array {
  const id = revision === undefined ? "" : `id: ${revision}\n`;
  return encoder.encode(`event: ${type}\n${id}data: ${json}\n\n`);
}

function encodeNdjsonLine(json: string): Uint8Array {
  return encoder.encode(`${json}\n`);
}

const encoder = new TextEncoder();
