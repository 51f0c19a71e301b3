// The pauses of commands that try again.

import { backoffDelayMs } from "@raftkv/core/backoff";

/** Returns the pause after a number of failures in a row: a second, which doubles up to a minute. */
export function retryPauseMs(failures: number): number {
  return backoffDelayMs({ delayMsBase: 1_000, delayMsMax: 60_000 }, failures - 1);
}

/** Resolves after a time, or as soon as the signal is aborted. */
export function pause(durationMs: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      signal.removeEventListener("abort", end);
      resolve();
    };
    const timer = setTimeout(end, durationMs);
    signal.addEventListener("abort", end);
  });
}
