/**
 * Watches over HTTP: a stream of every revision that changed a watched key, each once and in order,
 * with bookmarks while nothing changes.
 *
 * The client pulls the stream, which keeps nothing but its position. If the next revision was
 * compacted meanwhile, the stream says so and ends. A revision that changed thousands of keys is
 * read and written in several turns of the event loop, and then sent as a whole.
 *
 * @module
 */

import { ApiError } from "@raftkv/core/api";
import { type Caller, type ProgressNotice, WatchCursor } from "@raftkv/core/kv";
import type { KvService } from "../service/kv_service.ts";
import { execute } from "../operations/service_call.ts";
import { watch as watchSchema, watchCall } from "../operations/watch.ts";
import type { RouteHandler } from "./context.ts";
import { requestFields } from "./request_fields.ts";
import { acceptsType, replyBytes } from "./response.ts";
import {
  bookmarkJson,
  compactedAt,
  deniedJson,
  eventsMessage,
  type Watch,
} from "../operations/watch_message.ts";
import { toRead } from "../operations/read.ts";

/** Starts a watch: server-sent events, which browsers resume by themselves, or lines. */
export const watchHandler: RouteHandler = async (c, route) => {
  const { service, caller } = c.get("raftkv");
  const asked = watchSchema.parse(await requestFields(c, route));
  const revision = revisionAfterLast(c.req.header("last-event-id")) ?? asked.revision;
  const { result: watch } = await execute(
    service,
    watchCall(service, { ...asked, revision }),
    caller,
  );
  const isLines = acceptsType(c, "application/x-ndjson", { usual: "text/event-stream" });
  const stream = watchStream(service, watch, { caller, format: isLines ? LINES : EVENT_STREAM });
  const type = isLines ? "application/x-ndjson" : "text/event-stream";
  return replyBytes(c, stream, { type, isEndless: true });
};

/** The revision after the last event that the client has; null if it has none. */
function revisionAfterLast(last: string | undefined): number | null {
  if (last === undefined) return null;
  const revision = /^\d{1,16}$/.test(last) ? Number(last) + 1 : NaN;
  if (Number.isSafeInteger(revision)) return revision;
  throw new ApiError("invalid_argument", "The Last-Event-ID is a revision.");
}

/** One message of the stream. */
export interface WatchMessage {
  /**
   * `events`: all that one revision changed. `bookmark`: everything up to a revision was sent.
   * `compacted`: the next revision is no longer kept, and this is the last message. `denied`: the client may
   * no longer read the keys, and this is the last message.
   */
  readonly type: "events" | "bookmark" | "compacted" | "denied";
  /** The revision that it is about. */
  readonly revision: number;
  /** Its text. */
  readonly json: string;
}

/** Formats a message as a server-sent event or as a line. */
export type WatchFormat = (message: WatchMessage) => string;

/** Server-sent events. The id is the revision that a browser returns in `Last-Event-ID`. */
export const EVENT_STREAM: WatchFormat = ({ type, revision, json }) => {
  // A client could not resume from this revision.
  const id = isLast(type) ? "" : `id: ${revision}\n`;
  return `event: ${type}\n${id}data: ${json}\n\n`;
};

/** One JSON object a line. */
export const LINES: WatchFormat = ({ json }) => `${json}\n`;

/**
 * The stream of a watch, until its client leaves or the node stops. A node without a leader ends it, too:
 * such a node misses revisions without knowing it, and another one may serve the client.
 */
export function watchStream(
  service: WatchService,
  watch: Watch,
  { format, caller }: { readonly format: WatchFormat; readonly caller: Caller },
): ReadableStream<Uint8Array> {
  const encoder = new TextEncoder();
  const { range, kinds, revision } = watch;
  const position = { cursor: new WatchCursor({ ...range, kinds }, revision), workBytes: 0 };
  const left = new AbortController();
  const { signal } = left;
  service.monitor.streamedWatches++;
  signal.addEventListener("abort", () => service.monitor.streamedWatches--);
  return new ReadableStream<Uint8Array>({
    start(controller) {
      // The client learns at once that the watch has begun, and from which revision on.
      const notice = position.cursor.bookmark(service.events);
      if (notice !== null) controller.enqueue(encoder.encode(format(progressMessage(notice))));
    },
    async pull(controller) {
      let message: WatchMessage | "end" | null = null;
      while (message === null && !service.isStopping) {
        message = await nextMessage(service, watch, { position, signal });
        if (signal.aborted) return;
        const denial = service.guard.check(caller, [toRead(range)]);
        if (denial !== null) message = { type: "denied", revision, json: deniedJson(denial) };
      }
      if (message !== null && message !== "end") {
        controller.enqueue(encoder.encode(format(message)));
        if (!isLast(message.type) && !service.isStopping) return;
      }
      controller.close();
      left.abort();
    },
    cancel() {
      left.abort();
    },
  }, { highWaterMark: 0 });
}

function isLast(type: WatchMessage["type"]): boolean {
  return type === "compacted" || type === "denied";
}

/** The node, as a watch needs it. */
type WatchService = Pick<
  KvService,
  "host" | "events" | "isStopping" | "status" | "guard" | "monitor"
>;

/** The progress of a stream. */
interface Position {
  cursor: WatchCursor;
  /** The size of the events since the stream last waited. */
  workBytes: number;
}

/** Waits for the next message; null if there is none yet, `end` if the node has no leader. */
async function nextMessage(
  service: WatchService,
  watch: Watch,
  { position, signal }: { readonly position: Position; readonly signal: AbortSignal },
): Promise<WatchMessage | "end" | null> {
  const { host: { scheduler }, events } = service;
  const { range, kinds, bookmarkMs: waitMsMax } = watch;
  if (position.cursor.next > events.revision) {
    const next = await events.changed(range, position.cursor.next, { waitMsMax, signal });
    position.cursor = new WatchCursor({ ...range, kinds }, next);
    position.workBytes = 0;
    if (next > events.revision) {
      const { leaderId } = service.status();
      if (leaderId === null) return "end";
      const bookmark = position.cursor.bookmark(events);
      return bookmark === null ? null : progressMessage(bookmark, leaderId);
    }
  }
  const notice = position.cursor.take(events, LOOK_STEPS);
  if (notice === null && position.cursor.next <= events.revision) await scheduler.pause();
  if (notice?.kind !== "events") return notice && progressMessage(notice);
  for (const event of notice.events) {
    position.workBytes += EVENT_BYTES + (event.kind === "put" ? event.record.value.length : 0) +
      (watch.prevKv ? event.before?.value.length ?? 0 : 0);
    if (position.workBytes <= SLICE_BYTES) continue;
    position.workBytes = 0;
    await scheduler.pause();
    break;
  }
  const { revision } = notice;
  const slices = eventsMessage(notice.events, { revision, watch });
  let made = slices.next();
  for (; made.done !== true && !signal.aborted; made = slices.next()) await scheduler.pause();
  return made.done === true && made.value !== null
    ? { type: "events", revision, json: made.value }
    : null;
}

/** A message about the position of the watch. */
function progressMessage({ kind, revision }: ProgressNotice, leaderId?: string): WatchMessage {
  return kind === "compacted"
    ? { type: "compacted", revision, json: compactedAt(revision) }
    : { type: "bookmark", revision, json: bookmarkJson(revision, leaderId) };
}

/** Revisions and keys that are read before other requests get a turn. */
const LOOK_STEPS = 256;
/** The size of the events that are sent in a row, and the share of an event besides its values. */
const [SLICE_BYTES, EVENT_BYTES] = [32_768, 512];
