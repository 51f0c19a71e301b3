/**
 * Runs the work of a request: a small one at once, a large one in slices of the scheduler.
 *
 * @module
 */

import { scheduler } from "../scheduler.ts";

/** Work in steps. Before each step it yields the number of bytes that the step translates. */
export type Steps<Result> = Generator<number, Result, undefined>;

/** The usual size of a step, and the work that a request may do outside the scheduler. */
export const STEP_BYTES = 8_192;

/** The work of one request. */
export class Pace {
  #workBytes = 0;

  /** Counts the next step. Returns whether the request must pause before it. */
  mustPause(sizeBytes: number): boolean {
    return (this.#workBytes += sizeBytes) > STEP_BYTES && scheduler.isSpent;
  }

  /** Runs steps, and returns their result. */
  async run<Result>(steps: Steps<Result>): Promise<Result> {
    for (let step = steps.next();; step = steps.next()) {
      if (step.done === true) return step.value;
      if (this.mustPause(step.value)) await scheduler.pause();
    }
  }
}
