// The watches of KV Connect. A watch sends the present state of all its keys whenever one has changed, so a
// slow client skips states and costs no memory.

import { Buffer } from "node:buffer";
import { type Key, keyAfter } from "@raftkv/core/kv";
import { STATUS, type Watch, WATCH_OUTPUT } from "@raftkv/core/kv-connect";
import { type WatchFormat, WatchSession } from "../service/watches/range_watch.ts";
import type { Steps } from "../steps.ts";
import { type DatabaseCall, read } from "./call.ts";
import { entryOf } from "./entries.ts";

/**
 * Serves a `watch`. Its first message has every write that was acknowledged before.
 *
 * @throws {ApiError} if it is malformed, or its first read fails
 */
export async function openWatch(
  call: DatabaseCall,
  { keys: asked = [] }: Watch,
): Promise<ReadableStream<Uint8Array>> {
  const { node: { service, machine }, caller, database, isDenoClient } = call;
  const { events, guard, monitor, host: { scheduler } } = service;
  const keys = asked.map(({ key: tuple = "" }) =>
    ({ kind: "key", mode: "read", key: database.keyOf(tuple), tuple }) as const
  );
  await read(call, { needs: keys, respond: () => {} });
  const session = new WatchSession(service, caller, NO_EVENTS);
  session.countWatches = () => 1;
  const next = machine.revision + 1;
  for (const [id, { key }] of keys.entries()) {
    session.add({ id, session, start: key, end: keyAfter(key), next, ...ANY_CHANGE });
  }
  monitor.streamedWatches++;
  const close = () => void (session.close() && monitor.streamedWatches--);
  let isFirst = true;
  return new ReadableStream({
    async pull(controller) {
      const isIdle = !isFirst && (await session.next(PING_MS)).kind === "idle";
      isFirst = false;
      if (session.isClosed) return;
      // A node without a leader may miss writes, so its clients must go.
      const isCutOff = isIdle && service.servingLeaderId === null;
      if (session.isEnded || isCutOff || guard.check(caller, keys) !== null) {
        close();
        return controller.close();
      }
      if (isIdle) return controller.enqueue(PING);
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
        const name = `state ${isDenoClient} ${head?.modRevision} ${key}`;
        return events.shared.run(name, stateOf(key, tuple, call));
      }));
      // Many watches of a key may have waited for the same state.
      if (scheduler.isSpent) await scheduler.pause();
      if (session.isClosed) return;
      for (const part of frameOf(states.map(({ result }) => result))) controller.enqueue(part);
    },
    cancel: close,
  }, { highWaterMark: 0 });
}

/** Returns the parts of a message. Messages in a row are read as one with the fields of all. */
function frameOf(states: readonly Uint8Array[]): Uint8Array[] {
  const sizeBytes = states.reduce((sum, { length }) => sum + length, SUCCESS.length);
  const length = Buffer.alloc(4);
  length.writeUInt32LE(sizeBytes);
  const parts = [length, SUCCESS, ...states];
  return sizeBytes > COPIED_BYTES_MAX ? parts : [Buffer.concat(parts)];
}

function* stateOf(key: Key, tuple: string, call: DatabaseCall): Steps<Uint8Array> {
  const record = call.node.machine.get(key);
  // Deno's client takes a key that is not marked as changed for a deleted one.
  const entry = record === undefined ? {} : { entryIfChanged: yield* entryOf(tuple, record, call) };
  return WATCH_OUTPUT.encode({ keys: [{ changed: true, ...entry }] });
}

/** A watch needs to know only that a key has changed. */
const NO_EVENTS: WatchFormat<void> = { nameOf: () => "none", isBatched: false, *build() {} };
const ANY_CHANGE = { kinds: ["put", "delete"], previous: "none", isCurrent: false } as const;
const SUCCESS = WATCH_OUTPUT.encode({ status: STATUS.success });
/** A larger frame is sent in its shared parts. */
const COPIED_BYTES_MAX = 8_192;
/** A frame of length 0. */
const PING = new Uint8Array(4);
const PING_MS = 5_000;
