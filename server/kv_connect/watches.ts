// The watches of KV Connect. A watch sends the present state of all its keys whenever one has changed, so a
// slow client skips states and costs no memory.

import { Buffer } from "node:buffer";
import { type Key, keyAfter } from "@raftkv/core/kv";
import { STATUS, type Watch, WATCH_OUTPUT } from "@raftkv/core/kv-connect";
import { MultiWatchSession, type WatchFormat } from "../service/watches/range_watch.ts";
import type { Steps } from "../steps.ts";
import { type DatabaseCall, readLinearizably } from "./call.ts";
import { toKvEntry } from "./entries.ts";
import { KEEP_ALIVE_INTERVAL_MS, openPrefixWatch } from "./prefix_watches.ts";
import type { KeysWatch } from "../websocket/deno_kv_watches.ts";

/**
 * Opens a watch. Its first message reflects every write that was acknowledged before the request.
 *
 * @throws {ApiError} if it is malformed, or its first read fails
 */
export async function openWatch(
  given: DatabaseCall,
  { keys: asked = [], prefix = "", after, takesJson = false }: Watch,
): Promise<KeysWatch> {
  const call = { ...given, takesJson };
  if (after !== undefined) return await openPrefixWatch(call, { prefix, after });
  const { node: { service, machine }, caller, database, isDenoClient } = call;
  const { events, guard, monitor, host: { scheduler } } = service;
  const keys = asked.map(({ key: tuple = "" }) =>
    ({ kind: "key", mode: "read", key: database.keyOf(tuple), tuple }) as const
  );
  await readLinearizably(call, { needs: keys, respond: () => {} });
  const session = new MultiWatchSession(service, caller, CHANGE_SIGNAL_ONLY_FORMAT);
  session.countWatches = () => 1;
  const next = machine.revision + 1;
  for (const [id, { key }] of keys.entries()) {
    session.add({ id, session, start: key, end: keyAfter(key), next, ...ANY_CHANGE_WATCH_OPTIONS });
  }
  monitor.streamedWatches++;
  const close = () => void (session.close() && monitor.streamedWatches--);
  let isFirst = true;
  return {
    async next() {
      const isIdle = !isFirst && (await session.next(KEEP_ALIVE_INTERVAL_MS)).kind === "idle";
      isFirst = false;
      while (machine.restoring !== null) await machine.restoring;
      // A node without a leader may miss writes, so it ends the watch, and the client must reconnect.
      const isCutOff = isIdle && service.servingLeaderId === null;
      if (session.isEnded || isCutOff || guard.check(caller, keys) !== null) {
        close();
        return null;
      }
      if (isIdle) return [];
      session.skip();
      // All records are read before the first pause, and so at one revision.
      const states = await Promise.all(keys.map(({ key, tuple }) => {
        const [head] = machine.range({
          start: key,
          end: keyAfter(key),
          limit: 1,
          bytesMax: Infinity,
          keysOnly: true,
        }).records;
        const name = `state ${isDenoClient} ${takesJson} ${head?.modRevision} ${key}`;
        return events.shared.run(name, encodeKeyState(key, tuple, call));
      }));
      // Many watches of a key may have waited for the same state.
      if (scheduler.isSpent) await scheduler.pause();
      return session.isClosed
        ? null
        : [ENCODED_SUCCESS_STATUS, ...states.map(({ result }) => result)];
    },
    close,
  };
}

/** Returns the body of a watch over HTTP, in which each message follows its length. */
export function watchBodyOf(watch: KeysWatch): ReadableStream<Uint8Array> {
  let isCancelled = false;
  return new ReadableStream({
    async pull(controller) {
      const parts = await watch.next();
      if (isCancelled) return;
      if (parts === null) return controller.close();
      const sizeBytes = parts.reduce((sum, { length }) => sum + length, 0);
      const length = Buffer.alloc(4);
      length.writeUInt32LE(sizeBytes);
      const frame = [length, ...parts];
      for (const part of sizeBytes > JOINED_FRAME_BYTES_MAX ? frame : [Buffer.concat(frame)]) {
        controller.enqueue(part);
      }
    },
    cancel() {
      isCancelled = true;
      watch.close();
    },
  }, { highWaterMark: 0 });
}

function* encodeKeyState(key: Key, tuple: string, call: DatabaseCall): Steps<Uint8Array> {
  const record = call.node.machine.get(key);
  // Every key is marked as changed, since Deno's client treats an unmarked key as deleted.
  const entry = record === undefined
    ? {}
    : { entryIfChanged: yield* toKvEntry(tuple, record, call) };
  return WATCH_OUTPUT.encode({ keys: [{ changed: true, ...entry }] });
}

/**
 * A watch format that builds no messages: a KV Connect watch only needs to know that a key has changed.
 */
const CHANGE_SIGNAL_ONLY_FORMAT: WatchFormat<void> = {
  nameOf: () => "none",
  isBatched: false,
  *build() {},
};
const ANY_CHANGE_WATCH_OPTIONS = {
  kinds: ["put", "delete"],
  previous: "none",
  isCurrent: false,
} as const;
const ENCODED_SUCCESS_STATUS = WATCH_OUTPUT.encode({ status: STATUS.success });
/**
 * A frame up to this size is copied into one buffer. A larger one is sent in parts, which watches
 * share.
 */
const JOINED_FRAME_BYTES_MAX = 8_192;
