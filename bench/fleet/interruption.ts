// Waits that SIGINT and SIGTERM end with an error, so that each owner disposes of its processes and
// directories as after any other failure.

import { setTimeout as sleep } from "node:timers/promises";

const controller = new AbortController();
const EXIT_CODES = [["SIGINT", 130], ["SIGTERM", 143]] as const;
const ASK_EVERY_MS = 50;

/** Aborted by the first signal. */
export const interruption: AbortSignal = controller.signal;

/** Handles the signals from now on. Resolves with the exit code for the first. */
export function listenForSignals(): Promise<number> {
  return new Promise((resolve) => {
    for (const [signal, exitCode] of EXIT_CODES) {
      Deno.addSignalListener(signal, () => {
        controller.abort();
        resolve(exitCode);
      });
    }
  });
}

/** Waits for some seconds. */
export function pause(seconds: number): Promise<void> {
  return sleep(1_000 * Math.max(0, seconds), undefined, { signal: interruption });
}

/** Waits for some work. A signal abandons it, so it must start no process. */
export function interruptible<T>(work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const onAbort = () => reject(interruption.reason);
    if (interruption.aborted) onAbort();
    interruption.addEventListener("abort", onAbort);
    work.then(resolve, reject).finally(() => interruption.removeEventListener("abort", onAbort));
  });
}

/** Waits for a condition, and returns whether it came in time. */
export async function holdsWithin(seconds: number, condition: () => boolean): Promise<boolean> {
  const deadlineMs = performance.now() + 1_000 * seconds;
  while (!condition()) {
    if (performance.now() > deadlineMs) return false;
    await pause(ASK_EVERY_MS / 1_000);
  }
  return true;
}
