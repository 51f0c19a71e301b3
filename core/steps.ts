// Long work as a generator, so that a node can pause between its steps.

/**
 * A computation that can be paused between its steps. Each step yields the amount of work that it
 * did, where one unit is the cost of visiting one key.
 */
export type Steps<Result> = Generator<number, Result, undefined>;

/** Steps of which some yield a promise instead of their work. The next step must wait for it. */
export type WaitingSteps<Result> = Generator<number | Promise<void>, Result, undefined>;

/** Turns the steps of a view's reader into steps that wait while the view loads what they missed. */
export function* waitingFor<Result>(
  view: { readonly loading: Promise<void> | null },
  steps: Steps<Result>,
): WaitingSteps<Result> {
  for (let step = steps.next();; step = steps.next()) {
    if (step.done === true) return step.value;
    yield step.value;
    const { loading } = view;
    if (loading !== null) yield loading;
  }
}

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
