// Timers for the time limits of an embedded store's calls. Nearly all of these calls end within a few
// milliseconds, and a timer of the runtime would take a tenth of their processor time.

import type { Timers } from "@raftkv/client";

/**
 * The longest time for which a deferred timer exists only as an entry in a set, before it gets a
 * real timer. A timer with a delay up to this is not deferred.
 */
export const REAL_TIMER_CREATION_DELAY_MS = 50;

interface DeferredTimer {
  readonly dueMs: number;
  readonly callback: () => void;
  /** Cancels the real timer, once one has been started for this entry. */
  cancel: (() => void) | null;
}

/**
 * Returns timers that are cheap if they are cancelled soon. New timers share one timer of `base`,
 * and each gets its own only if it is still pending when the shared one fires. A callback may run
 * in the async context of another timer, so it should only resolve a promise.
 */
export function deferredTimers(base: Timers): Timers {
  const deferred = new Set<DeferredTimer>();
  let cancelShared = () => {};
  let sharedDueMs = 0;
  const startAll = () => {
    // The fake timers of a test may advance without the clock.
    const nowMs = Math.max(base.nowMs(), sharedDueMs);
    for (const each of deferred) each.cancel = base.after(each.dueMs - nowMs, each.callback);
    deferred.clear();
  };
  return {
    nowMs: () => base.nowMs(),
    after(delayMs, callback) {
      if (delayMs <= REAL_TIMER_CREATION_DELAY_MS || delayMs === Infinity) {
        return base.after(delayMs, callback);
      }
      const nowMs = base.nowMs();
      if (deferred.size === 0) {
        cancelShared = base.after(REAL_TIMER_CREATION_DELAY_MS, startAll);
        sharedDueMs = nowMs + REAL_TIMER_CREATION_DELAY_MS;
      }
      const timer: DeferredTimer = { dueMs: nowMs + delayMs, callback, cancel: null };
      deferred.add(timer);
      return () => {
        if (!deferred.delete(timer)) timer.cancel?.();
        else if (deferred.size === 0) cancelShared();
      };
    },
  };
}
