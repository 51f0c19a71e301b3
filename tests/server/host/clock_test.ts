// Pauses, repetitions and time limits follow the host's clock, and leave no timer behind.

import { assertEquals, assertRejects } from "@std/assert";
import { repeat, sleep } from "../../../server/host/clock.ts";
import type { ClientSocket } from "../../../server/listener/client_socket.ts";
import { listen } from "../../../server/listener/listener.ts";
import { LISTENER_LIMITS } from "../../../server/listener/options.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { ok } from "../../support/harness/protocols/raw_http.ts";
import { ManualClock } from "../../support/host.ts";
import { RawSocket } from "../websocket/raw_socket.ts";

Deno.test("sleep resolves after its delay, or rejects with the abort reason of its signal", async () => {
  const clock = new ManualClock();
  const controller = new AbortController();
  const [short, long] = [10, 20].map((delayMs) => sleep(clock, delayMs, controller.signal));
  clock.advance(10);
  await short;
  controller.abort(new RangeError("Stopped"));
  await assertRejects(() => long!, RangeError, "Stopped");
  await assertRejects(() => sleep(clock, 10, controller.signal), RangeError, "Stopped");
  assertEquals(clock.timerCount, 0);
});

Deno.test("repeat fires until it is cancelled, even from its own callback", () => {
  const clock = new ManualClock();
  const times: number[] = [];
  const timer = repeat(clock, 10, () => {
    if (times.push(clock.nowMs()) === 3) timer.cancel();
  });
  clock.advance(100);
  assertEquals([times, clock.timerCount], [[10, 20, 30], 0]);
});

Deno.test("a WebSocket whose client does not confirm the close is terminated by a timer on the injected clock", async () => {
  const clock = new ManualClock();
  const accepted = Promise.withResolvers<ClientSocket>();
  const listener = listen({
    host: { ...systemHost, clock },
    address: { host: "127.0.0.1", port: 0 },
    limits: LISTENER_LIMITS,
    handle: () => ok(""),
    onPeerSocket() {},
    onClientSocket: accepted.resolve,
  });
  using _client = await RawSocket.open(`http://127.0.0.1:${listener.port}`);
  const socket = await accepted.promise;
  const closed = Promise.withResolvers<void>();
  socket.listen({ onOpen() {}, onMessage() {}, onClose: closed.resolve });
  const timersBefore = clock.timerCount;
  socket.close(1012, "Stopping");
  assertEquals(clock.timerCount, timersBefore + 1);
  clock.advance(1_000);
  await closed.promise;
  await listener.close();
  assertEquals(clock.timerCount, 0);
});

Deno.test("repeat aligns timers that started at different times so that they fire together", () => {
  const clock = new ManualClock();
  const rings: number[] = [];
  for (const intervalMs of [500, 1_000]) {
    clock.advance(170);
    repeat(clock, intervalMs, () => rings.push(clock.nowMs()));
  }
  clock.advance(2_200);
  assertEquals(rings, [500, 1_000, 1_500, 1_500, 2_000, 2_500, 2_500]);
});
