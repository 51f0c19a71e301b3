// The driver of long work: it runs steps in slices of the scheduler.

import { STEP_WORK, type Steps } from "@raftkv/core/internal";
import type { Scheduler } from "./scheduler.ts";

export { finishSteps, STEP_WORK, type Steps, workOfBytes } from "@raftkv/core/internal";

/** The conditions under which steps run. */
export interface RunOptions {
  readonly scheduler: Pick<Scheduler, "isSpent" | "pause">;
  /** Whether the caller has done a step's work already, so that the next step needs a slice. */
  readonly hasBegun?: boolean;
  /** The steps end when its signal aborts. Short work does not ask for the signal. */
  readonly call?: { readonly signal: AbortSignal };
  /** Called before other work may change the store. */
  readonly onPause?: () => void;
  /** The permits for large reads, which keep their records in memory until they end. */
  readonly largeReads?: { acquire(): Promise<void>; release(): void };
}

/** The number of large reads that a node works on at a time, over all interfaces. */
export const LARGE_READS_MAX = 4;

/** The work after which a read is large. */
export const LARGE_WORK = 16 * STEP_WORK;

/** Runs a step's work at once and the rest in slices. Returns the result. */
export async function runSteps<Result>(steps: Steps<Result>, options: RunOptions): Promise<Result> {
  const { scheduler, hasBegun = false, call, onPause, largeReads } = options;
  let hasPermit = false;
  try {
    for (let work = 0, pauseAtWork = hasBegun ? 0 : STEP_WORK;;) {
      if (work >= pauseAtWork) {
        pauseAtWork = work + STEP_WORK;
        if (largeReads !== undefined && !hasPermit && work >= LARGE_WORK) {
          onPause?.();
          await largeReads.acquire();
          hasPermit = true;
        }
        if (scheduler.isSpent) {
          onPause?.();
          await scheduler.pause();
        }
        call?.signal.throwIfAborted();
      }
      const step = steps.next();
      if (step.done === true) return step.value;
      work += step.value;
    }
  } finally {
    if (hasPermit) largeReads?.release();
  }
}
