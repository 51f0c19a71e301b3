// Long work as a generator, so that a node can pause between its steps.

/** A computation in steps. It yields the work of each. The unit of work is the visit of one key. */
export type Steps<Result> = Generator<number, Result, undefined>;

/** The work of a usual step, which takes less than a millisecond. */
export const STEP_WORK = 1_024;

/** Returns the work of translating so many bytes from one format to another. */
export function workOfBytes(sizeBytes: number): number {
  return sizeBytes / 8;
}

/** Runs all remaining steps at once, and returns their result. */
export function finishSteps<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
