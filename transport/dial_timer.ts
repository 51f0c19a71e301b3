// The time limit of an attempt to reach a peer. The wait for DNS has a separate allowance, since a
// peer that was not yet asked cannot have been silent.

import type { Timers } from "./timers.ts";

/**
 * The default limit of the wait for DNS. It allows for the five seconds that a resolver loses to
 * each dead name server.
 */
export const DNS_LOOKUP_MS_MAX = 10_000;

/**
 * The time limit is divided into this many parts. After each, the timer checks whether the attempt
 * is still waiting for DNS.
 */
const DNS_CHECKS_PER_TIMEOUT = 4;

/** The time limit of one connection attempt, and the callbacks for it. */
interface DialTimerOptions {
  readonly limitMs: number;
  /** The most time spent waiting for DNS that does not count towards `limitMs`. */
  readonly lookupMsMax: number;
  /** Whether the attempt still waits for DNS. */
  readonly isLookingUp: () => boolean;
  /** Called when the lookup alone has taken `limitMs`. The attempt goes on. */
  readonly onSlowLookup?: () => void;
  readonly onTimeout: () => void;
}

/** Starts the timer of an attempt, and returns the function that cancels it. */
export function setDialTimer(timers: Timers, dial: DialTimerOptions): () => void {
  const partMs = dial.limitMs / DNS_CHECKS_PER_TIMEOUT;
  let lookupParts = 0;
  let countedParts = 0;
  let isLookingUp = dial.isLookingUp();
  const onPartOver = () => {
    // A lookup may have ended at the very end of the part.
    const wasLookingUp = isLookingUp;
    isLookingUp = dial.isLookingUp();
    const isExcused = (wasLookingUp || isLookingUp) && lookupParts * partMs < dial.lookupMsMax;
    if (isExcused) lookupParts++;
    else countedParts++;
    if (countedParts === DNS_CHECKS_PER_TIMEOUT) return dial.onTimeout();
    cancel = timers.setTimer(partMs, onPartOver);
    if (isExcused && isLookingUp && lookupParts === DNS_CHECKS_PER_TIMEOUT) dial.onSlowLookup?.();
  };
  let cancel = timers.setTimer(partMs, onPartOver);
  return () => cancel();
}
