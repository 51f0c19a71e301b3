import { assertEquals } from "@std/assert";
import {
  deferredTimers,
  REAL_TIMER_CREATION_DELAY_MS,
} from "../../../server/embed/deferred_timers.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";

Deno.test("deferred timers fire on time, whenever they are set", async () => {
  const time = new VirtualTime();
  const timers = deferredTimers(time);
  const lateMs: number[] = [];
  const delaysMs = [
    0,
    REAL_TIMER_CREATION_DELAY_MS,
    REAL_TIMER_CREATION_DELAY_MS + 1,
    1_000,
    Infinity,
  ];
  for (let round = 0; round < 4; round++) {
    for (const delayMs of delaysMs) {
      const dueMs = time.nowMs() + delayMs;
      timers.after(delayMs, () => lateMs.push(time.nowMs() - dueMs));
    }
    await time.pass(REAL_TIMER_CREATION_DELAY_MS - 20);
  }
  await time.pass(2_000);
  assertEquals([lateMs, time.pending], [Array(16).fill(0), 0]);
});

Deno.test("deferred timers share one timer at first, and leave none when they are cancelled", async () => {
  for (const [waitMs, timersSet] of [[0, 1], [REAL_TIMER_CREATION_DELAY_MS, 3]] as const) {
    const time = new VirtualTime();
    const timers = deferredTimers(time);
    const cancels = [1, 2, 3].map(() => timers.after(1_000, () => {}));
    await time.pass(waitMs);
    assertEquals(time.pending, timersSet);
    for (const cancel of cancels) cancel();
    assertEquals(time.pending, 0);
  }
});

Deno.test("cancelling a deferred timer twice does not affect another", async () => {
  const time = new VirtualTime();
  const timers = deferredTimers(time);
  const fired: string[] = [];
  const cancel = timers.after(1_000, () => fired.push("cancelled"));
  cancel();
  timers.after(1_000, () => fired.push("kept"));
  cancel();
  await time.pass(2_000);
  assertEquals(fired, ["kept"]);
});

Deno.test("a deferred timer fires on time under fake timers that do not move the clock", async () => {
  const time = new VirtualTime();
  const timers = deferredTimers({ nowMs: () => 0, after: (...args) => time.after(...args) });
  await time.run(new Promise<void>((resolve) => timers.after(1_000, resolve)));
  assertEquals(time.nowMs(), 1_000);
});
