// Load over RaftKV's WebSocket: many concurrent writes on one connection, and many watches.

import { keyOf, KEYS, type Load, type LoadResult, measured, VALUE } from "./load.ts";

/** Sends requests over one connection; each response triggers the next request. */
export async function socketLoop(
  open: () => Promise<WebSocket>,
  { operation, inFlight, seconds }: Load,
): Promise<LoadResult> {
  const socket = await open();
  const startedMs = new Map<number, number>();
  let sent = 0;
  const send = (count: number) => {
    const nowMs = performance.now();
    const messages = Array.from({ length: count }, () => {
      const id = ++sent;
      startedMs.set(id, nowMs);
      const key = keyOf(id % KEYS);
      return { id, op: operation, key, ...operation === "put" ? { value: VALUE } : {} };
    });
    socket.send(JSON.stringify(messages));
  };
  const result = await measured((latencies) => {
    const endMs = performance.now() + seconds * 1_000;
    return new Promise<void>((resolve, reject) => {
      socket.onclose = () => reject(new Error("Cannot go on: The socket was closed"));
      socket.onmessage = ({ data }) => {
        const parsed = JSON.parse(data);
        const nowMs = performance.now();
        let answers = 0;
        for (const { id, error } of Array.isArray(parsed) ? parsed : [parsed]) {
          if (error !== undefined) return reject(new Error(`Cannot use a load: ${error.message}`));
          const began = startedMs.get(id);
          if (began === undefined) continue;
          startedMs.delete(id);
          latencies.push(nowMs - began);
          answers += 1;
        }
        if (nowMs >= endMs) resolve();
        else if (answers > 0) send(answers);
      };
      send(inFlight);
    });
  });
  socket.onclose = null;
  socket.close();
  return result;
}

const WATCHES_PER_SOCKET = 1_000;

/** Returns the milliseconds from a write until the last of `watches` watches received it. */
export async function lastWatcher(
  { open, put }: {
    readonly open: () => Promise<WebSocket>;
    readonly put: (key: string) => Promise<void>;
  },
  watches: number,
): Promise<number> {
  const count = Math.ceil(watches / WATCHES_PER_SOCKET);
  const sockets = await Promise.all(Array.from({ length: count }, open));
  let told = 0;
  const all = Promise.withResolvers<number>();
  const begun = sockets.map((socket, at) =>
    new Promise<void>((resolve) => {
      const size = Math.min(WATCHES_PER_SOCKET, watches - at * WATCHES_PER_SOCKET);
      let confirmed = 0;
      socket.onmessage = ({ data }) => {
        const parsed = JSON.parse(data);
        for (const { type, result } of Array.isArray(parsed) ? parsed : [parsed]) {
          if (result !== undefined && ++confirmed === size) resolve();
          if (type === "events" && ++told === watches) all.resolve(performance.now());
        }
      };
      const messages = Array.from({ length: size }, (_, number) => ({
        id: number + 1,
        op: "watch",
        prefix: "watched/",
      }));
      socket.send(JSON.stringify(messages));
    })
  );
  await Promise.all(begun);
  const startMs = performance.now();
  await put("watched/key");
  const lastMs = await all.promise;
  for (const socket of sockets) socket.close();
  return lastMs - startMs;
}
