// The loop that drives one user of a workload in real time.

import { setTimeout as delay } from "node:timers/promises";
import {
  isExpectedFailure,
  isRequestFailure,
} from "../../sim/nodes/workloads/checkers/failures.ts";
import { within } from "./deadline.ts";

const REST_MS_MAX = 3_000;

/** The pace and the end of a user's steps. */
export interface DriveOptions {
  readonly pauseMs: () => number;
  /** Aborted when the cluster has recovered from the last fault of the round. */
  readonly ending: AbortSignal;
  /** The time for a successful step from then on. */
  readonly waitMsMax: number;
  /** Called after each step with `ok`, or with code and outcome of its failure. */
  readonly onStep: (result: string) => void;
}

/**
 * Repeats a step until one succeeds after the faults have ended.
 *
 * @throws if a step fails in an unexpected way, or the user makes no progress
 */
export async function drive(step: () => Promise<void>, options: DriveOptions): Promise<void> {
  const { pauseMs, ending, waitMsMax, onStep } = options;
  let isOver = false;
  let lastFailure = "none";
  const repeat = async () => {
    for (let restMs = 0; !isOver;) {
      await delay(pauseMs() + restMs, null, ending.aborted ? {} : { signal: ending })
        .catch(() => {});
      const startMs = performance.now();
      try {
        await step();
        onStep("ok");
        if (ending.aborted) return;
      } catch (error) {
        if (!isRequestFailure(error) || !isExpectedFailure(error)) throw error;
        lastFailure = error.message;
        onStep(`${error.code} (${error.outcome})`);
      }
      // Slow answers slow the user down: work that it has given up would otherwise pile up.
      restMs = Math.min(REST_MS_MAX, performance.now() - startMs);
    }
  };
  const steps = repeat();
  if (!ending.aborted) {
    await Promise.race([
      steps,
      new Promise((end) => ending.addEventListener("abort", end)),
    ]);
  }
  await within(waitMsMax, steps, { detail: () => `Last failure: ${lastFailure}` }).finally(() =>
    isOver = true
  );
}
