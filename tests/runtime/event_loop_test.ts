// Faults of Deno's timers and event loop.

import { setImmediate } from "node:timers/promises";
import { rawConnect } from "../support/harness/raw_http.ts";
import { assertFault, LOOPBACK } from "./fault.ts";

Deno.test("setTimeout drops the fraction of a delay", async () => {
  const first = Promise.withResolvers<number>();
  const timers = [1.99, 1].map((delayMs) => setTimeout(() => first.resolve(delayMs), delayMs));
  const delayMs = await first.promise;
  timers.forEach(clearTimeout);
  assertFault(delayMs === 1.99, { "server/host/system_clock.ts": "Math.ceil can go" });
});

Deno.test("many turns of setImmediate pass without a poll of the sockets", async () => {
  using listener = Deno.listen(LOOPBACK);
  using sender = await rawConnect(listener.addr.port);
  using receiver = await listener.accept();
  sender.setNoDelay(true);
  const turns: number[] = [];
  while (turns.length < 9) {
    let hasArrived = false;
    const reading = receiver.read(new Uint8Array(1)).then(() => hasArrived = true);
    await sender.write(Uint8Array.of(1));
    let count = 0;
    for (; !hasArrived; count++) await setImmediate();
    await reading;
    turns.push(count);
  }
  const median = turns.sort((a, b) => a - b)[4]!;
  assertFault(median > 10, {
    "server/scheduler.ts": "afterTurn gives the rest, and afterPoll needs no timer",
  });
});
