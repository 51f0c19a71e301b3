// The driver of long work: it runs steps in slices of the scheduler.

import { type WaitingSteps, WORK_UNITS_PER_STEP } from "@raftkv/core";
import type { Scheduler } from "./scheduler.ts";

export {
  runRemainingSteps,
  type Steps,
  waitingFor,
  type WaitingSteps,
  WORK_UNITS_PER_STEP,
  workUnitsForBytes,
} from "@raftkv/core";

/** Options of {@linkcode runSteps}. */
export interface RunOptions {
  readonly scheduler: Pick<Scheduler, "isSpent" | "pause">;
  /**
   * Whether the caller has already done a step's worth of work, so that even the first step needs a
   * slice.
   */
  readonly hasBegun?: boolean;
  /**
   * The steps end when `call.signal` aborts. The signal is accessed only where the work may pause,
   * so not during the first step unless `hasBegun` is set.
   */
  readonly call?: { readonly signal: AbortSignal };
  /** Called before each pause, during which other work may change the store. */
  readonly onPause?: () => void;
  /**
   * A semaphore that limits concurrent large reads, since these keep their records in memory until
   * they end.
   */
  readonly largeReads?: { acquire(): Promise<void>; release(): void };
}

/** The number of large reads that a node works on at a time, for etcd's API and Deno KV together. */
export const CONCURRENT_LARGE_READS_MAX = 4;

/** A read that has done this much work counts as large, and needs a permit from `largeReads`. */
export const LARGE_READ_WORK_UNITS_MIN = 16 * WORK_UNITS_PER_STEP;

/**
 * Runs a generator of steps to its end, and returns its result. The first `WORK_UNITS_PER_STEP` runs at once,
 * unless `hasBegun` is set, and the rest in slices of the scheduler.
 */
export async function runSteps<Result>(
  steps: WaitingSteps<Result>,
  options: RunOptions,
): Promise<Result> {
  const { scheduler, hasBegun = false, call, onPause, largeReads } = options;
  let hasPermit = false;
  try {
    for (let work = 0, pauseAtWork = hasBegun ? 0 : WORK_UNITS_PER_STEP;;) {
      if (work >= pauseAtWork) {
        pauseAtWork = work + WORK_UNITS_PER_STEP;
        if (largeReads !== undefined && !hasPermit && work >= LARGE_READ_WORK_UNITS_MIN) {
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
      if (typeof step.value === "number") work += step.value;
      else {
        onPause?.();
        await step.value;
        pauseAtWork = work;
      }
    }
  } finally {
    if (hasPermit) largeReads?.release();
  }
}
