// Long work as a generator, so that a node can pause between its steps.

/**
 * A computation that can be paused between its steps. Each step yields the amount of work that it
 * did, where one unit is the cost of visiting one key.
 */
export type Steps<Result> = Generator<number, Result, undefined>;

/** The units of work in a typical step, which takes less than a millisecond. */
export const WORK_UNITS_PER_STEP = 1_024;

/**
 * Returns the units of work that it costs to convert `sizeBytes` bytes from one format to another.
 */
export function workUnitsForBytes(sizeBytes: number): number {
  return sizeBytes / 8;
}

/** Runs all remaining steps at once, and returns their result. */
export function runRemainingSteps<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
