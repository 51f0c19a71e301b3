import { assertEquals } from "@std/assert";
import type { Clock } from "../../../server/host/host.ts";
import { EventLoopMonitor } from "../../../server/monitor/event_loop.ts";

/** A monitor whose timers ring only when the test says so. */
function monitored() {
  const state = { nowMs: 0, blockedMs: 0 };
  const timers = new Set<{ delayMs: number; ring: () => void; isKept: boolean }>();
  const clock: Clock = {
    nowMs: () => state.nowMs,
    dateMs: () => 0,
    originMs: 0,
    setTimer(delayMs, ring) {
      const timer = { delayMs, ring, isKept: true };
      timers.add(timer);
      return { cancel: () => timers.delete(timer), keepAlive: (isKept) => timer.isKept = isKept };
    },
  };
  const ringAt = (nowMs: number) => {
    state.nowMs = nowMs;
    for (const timer of [...timers]) if (timers.delete(timer)) timer.ring();
  };
  return { state, timers, ringAt, monitor: new EventLoopMonitor(clock, state) };
}

Deno.test("the event loop monitor has a timer only while batches are written, and none after a stop", () => {
  const { monitor, timers, ringAt } = monitored();
  assertEquals(timers.size, 0);
  for (const nowMs of [0, 2, 4]) {
    monitor.onBatchStarted(nowMs, { isInBackground: true });
    monitor.onBatchEnded(nowMs + 1);
  }
  assertEquals([...timers].map(({ isKept }) => isKept), [false]);
  ringAt(20);
  assertEquals(timers.size, 0);
  monitor.onBatchStarted(30);
  monitor.stop();
  monitor.onBatchEnded(31);
  monitor.onBatchStarted(32);
  assertEquals(timers.size, 0);
});

Deno.test("a batch that hangs is probed twice a second in the end", () => {
  const { monitor, timers, ringAt } = monitored();
  monitor.onBatchStarted(0);
  ringAt(60_000);
  assertEquals([...timers].map(({ delayMs }) => delayMs), [500]);
});

Deno.test("a late turn explains a batch, whether its timer rings before or after the batch ends", () => {
  for (const ringsFirst of [true, false]) {
    const { monitor, ringAt } = monitored();
    monitor.onBatchStarted(0);
    if (ringsFirst) ringAt(400);
    monitor.onBatchEnded(400);
    assertEquals(monitor.explainedSyncMs, 400);
  }
});

Deno.test("a write that blocks the thread counts against the disk, and not as a delay", () => {
  const { monitor, state, ringAt } = monitored();
  monitor.onBatchStarted(0);
  state.blockedMs += 400;
  ringAt(401);
  monitor.onBatchEnded(402);
  assertEquals([monitor.explainedSyncMs, monitor.delays.total], [0, { count: 1, sumMs: 0 }]);
});

Deno.test("punctual timers between two pauses count only for the time that they cover", () => {
  const { monitor, ringAt } = monitored();
  for (const atMs of [20, 40, 60, 80, 100]) {
    monitor.setTimerAt(atMs, () => {});
    ringAt(atMs < 100 ? atMs : 500);
  }
  const { count, sumMs } = monitor.weightedDelays;
  assertEquals([count, sumMs / count], [500, 336]);
});

Deno.test("a timer that rings early, as a fake one does, has no delay", () => {
  const { monitor, ringAt } = monitored();
  monitor.setTimerAt(500, () => {});
  ringAt(0);
  monitor.setTimerAt(500, () => {});
  ringAt(530);
  assertEquals(monitor.delays.total, { count: 2, sumMs: 30 });
});
