// Repeats calls in an outage without end, and prints the bytes of heap that each repetition keeps.

import { connect, type SocketLike } from "@raftkv/client";
import { Limiter } from "../../../client/time/limiter.ts";
import { heapDataBytes } from "../../support/probes/heap.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";

declare const gc: () => void;

const REPETITIONS = 2_000;

const time = new VirtualTime();
const refusedSocket = (): SocketLike => ({
  send() {},
  close() {},
  addEventListener(type: string, listener: (event: never) => void) {
    if (type === "close") queueMicrotask(listener as () => void);
  },
});
const kv = connect({
  endpoints: ["http://n1.test"],
  timers: time,
  fetch: () => Promise.reject(new TypeError("Refused")),
  webSocket: refusedSocket,
});

async function keptBy(repetition: () => Promise<unknown>): Promise<number> {
  const repeat = async (count: number) => {
    while (count-- > 0) await repetition().catch(() => {});
    gc();
    return heapDataBytes();
  };
  const before = await repeat(REPETITIONS);
  return (await repeat(2 * REPETITIONS) - before) / (2 * REPETITIONS);
}

void kv.get("a", { timeoutMs: Infinity });
const retry = await keptBy(() => time.pass(500));

// Later writes wait for this watch to begin, and for the session that this write opens.
kv.watch({ prefix: "" });
void kv.put("a", 1, { timeoutMs: Infinity });
const write = await keptBy(() => time.run(kv.put("a", 1, { timeoutMs: 3 })));

const limiter = new Limiter({ timers: time, slots: 0 });
const turn = await keptBy(() => time.run(limiter.run({ timeoutMs: 1 }, () => Promise.resolve())));

console.log(JSON.stringify({ retry, write, turn }));
