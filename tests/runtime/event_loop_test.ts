// Faults of Deno's timers and event loop.

import { setImmediate } from "node:timers/promises";
import { rawConnect } from "../support/harness/protocols/raw_http.ts";
import { assertFault, LOOPBACK, resultOfScript } from "./fault.ts";

Deno.test("setTimeout truncates a fractional delay to whole milliseconds", async () => {
  const first = Promise.withResolvers<number>();
  const timers = [1.99, 1].map((delayMs) => setTimeout(() => first.resolve(delayMs), delayMs));
  const delayMs = await first.promise;
  timers.forEach(clearTimeout);
  assertFault(delayMs === 1.99, { "server/host/system_clock.ts": "Math.ceil can go" });
});

Deno.test("the event loop runs many setImmediate callbacks in a row without polling sockets", async () => {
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

Deno.test("when many sockets are readable at once, Deno reads those after the first 128 in reverse order", async () => {
  // A worker writes to all sockets in their order, while the thread that reads them is blocked.
  const order = await resultOfScript(
    `
    const listener = Deno.listen(${JSON.stringify(LOOPBACK)});
    const signals = new Int32Array(new SharedArrayBuffer(8));
    const writer = \`onmessage = async ({ data: { port, signals } }) => {
      const sockets = [];
      while (sockets.length < 400) sockets.push(await Deno.connect({ port }));
      Atomics.wait(signals, 0, 0);
      for (const socket of sockets) await socket.write(Uint8Array.of(1));
      Atomics.store(signals, 1, 1);
      Atomics.notify(signals, 1);
    };\`;
    const worker = new Worker(URL.createObjectURL(new Blob([writer])), { type: "module" });
    worker.postMessage({ port: listener.addr.port, signals });
    const order = [];
    const reads = [];
    for (let number = 0; number < 400; number++) {
      const socket = await listener.accept();
      reads.push(socket.read(new Uint8Array(1)).then(() => order.push(number)));
    }
    await new Promise((resolve) => setTimeout(resolve));
    Atomics.store(signals, 0, 1);
    Atomics.notify(signals, 0);
    Atomics.wait(signals, 1, 0);
    await Promise.all(reads);
    console.log(JSON.stringify(order));
    Deno.exit();
  `,
    { flags: ["--allow-net"] },
  ) as number[];
  assertFault(order.indexOf(399) < order.indexOf(200), {
    "server/listener/admitted_stream.ts": "no socket starves without it",
  });
});
