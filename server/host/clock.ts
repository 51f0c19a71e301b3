// Pauses and repeating timers on a host's clock.

import type { Instant } from "@raftkv/core";
import type { Timers } from "@raftkv/transport";
import type { Clock, Timer } from "./host.ts";

/**
 * Reads the clock for a replica. The timestamps of entries advance with the monotonic time: a change of
 * the system's time must not end leases early or extend them.
 */
export function nowWithMonotonicTimestamp(clock: Clock): Instant {
  const monotonicMs = clock.nowMs();
  const wallMs = Math.round(clock.originMs + monotonicMs);
  return { monotonicMs, wallMs, systemMs: clock.dateMs() };
}

/**
 * Reads the clock for a replica with a custom state machine. Such a machine has no leases, so the
 * timestamps of its entries can follow the system's date.
 */
export function nowWithSystemTimestamp(clock: Clock): Instant {
  const systemMs = clock.dateMs();
  return { monotonicMs: clock.nowMs(), wallMs: Math.max(0, Math.round(systemMs)), systemMs };
}

/** Adapts a clock to the `Timers` interface of the transport. */
export function toTransportTimers(clock: Clock): Timers {
  return {
    setTimer(delayMs, ring) {
      const timer = clock.setTimer(delayMs, ring);
      return () => timer.cancel();
    },
    nextRoundMs: (intervalMs) => nextAlignedTickDelayMs(clock, intervalMs),
  };
}

/** Resolves after a delay. Rejects with the signal's reason as soon as that is aborted. */
export function sleep(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const onAbort = () => {
      timer.cancel();
      reject(signal?.reason);
    };
    const timer = clock.setTimer(delayMs, () => {
      signal?.removeEventListener("abort", onAbort);
      resolve();
    });
    signal?.addEventListener("abort", onAbort, { once: true });
  });
}

/**
 * Calls `ring` after each interval until the returned timer is cancelled. `nextAlignedTickDelayMs` may shift
 * the calls, so that they coincide with those of other timers.
 */
export function repeat(clock: Clock, intervalMs: number, ring: () => void): Pick<Timer, "cancel"> {
  const onTimer = () => {
    timer = clock.setTimer(nextAlignedTickDelayMs(clock, intervalMs), onTimer);
    ring();
  };
  let timer = clock.setTimer(nextAlignedTickDelayMs(clock, intervalMs), onTimer);
  return { cancel: () => timer.cancel() };
}

/**
 * Returns the delay until the next tick of a repeating timer. If the interval is a multiple of
 * `TIMER_ALIGNMENT_MS`, the tick is moved to the nearest such multiple, so that timers fire together. For an
 * idle node, a wake-up costs more than the work that follows it.
 */
function nextAlignedTickDelayMs(clock: Clock, intervalMs: number): number {
  if (intervalMs % TIMER_ALIGNMENT_MS !== 0) return intervalMs;
  const nowMs = clock.nowMs();
  return Math.round(nowMs / TIMER_ALIGNMENT_MS) * TIMER_ALIGNMENT_MS + intervalMs - nowMs;
}

const TIMER_ALIGNMENT_MS = 500;
