// Pauses and repeating timers on a host's clock.

import type { Instant } from "@raftkv/core";
import type { Timers } from "@raftkv/transport";
import type { Clock, Timer } from "./host.ts";

/**
 * Reads the clock for a replica. The timestamps of entries advance with the monotonic time: a change of
 * the system's time must not end leases early or extend them.
 */
export function instantOf(clock: Clock): Instant {
  const monotonicMs = clock.nowMs();
  const wallMs = Math.round(clock.originMs + monotonicMs);
  return { monotonicMs, wallMs, systemMs: clock.dateMs() };
}

/** Reads the clock for a program's machine. It has no leases, so its timestamps follow the date. */
export function datedInstantOf(clock: Clock): Instant {
  const systemMs = clock.dateMs();
  return { monotonicMs: clock.nowMs(), wallMs: Math.max(0, Math.round(systemMs)), systemMs };
}

/** Returns the timers of a clock as the transport takes them. */
export function meshTimersOn(clock: Clock): Timers {
  return {
    setTimer(delayMs, ring) {
      const timer = clock.setTimer(delayMs, ring);
      return () => timer.cancel();
    },
    nextRoundMs: (intervalMs) => nextRoundMs(clock, intervalMs),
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

/** Calls `ring` after each interval, as `nextRoundMs` shifts it, until the result is cancelled. */
export function repeat(clock: Clock, intervalMs: number, ring: () => void): Pick<Timer, "cancel"> {
  const onTimer = () => {
    timer = clock.setTimer(nextRoundMs(clock, intervalMs), onTimer);
    ring();
  };
  let timer = clock.setTimer(nextRoundMs(clock, intervalMs), onTimer);
  return { cancel: () => timer.cancel() };
}

/**
 * Returns the delay that ends an interval on the nearest step of a common grid, if it is a whole number
 * of steps. A wake-up costs an idle node more than the work that follows it.
 */
function nextRoundMs(clock: Clock, intervalMs: number): number {
  if (intervalMs % GRID_MS !== 0) return intervalMs;
  const nowMs = clock.nowMs();
  return Math.round(nowMs / GRID_MS) * GRID_MS + intervalMs - nowMs;
}

const GRID_MS = 500;
