/**
 * Runs the work of a request: a small one at once, a large one in slices of the scheduler.
 *
 * @module
 */

import { STEP_BYTES, type Steps } from "@raftkv/core/deno-kv";
import type { Scheduler } from "../scheduler.ts";

export { STEP_BYTES, type Steps };

/** The work of one request. It may do one step's worth outside the scheduler. */
export class Pace {
  readonly #scheduler: Scheduler;
  #workBytes = 0;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /** Counts the next step. Returns whether the request must pause before it. */
  mustPause(sizeBytes: number): boolean {
    return (this.#workBytes += sizeBytes) > STEP_BYTES && this.#scheduler.isSpent;
  }

  /** Runs steps, and returns their result. */
  async run<Result>(steps: Steps<Result>): Promise<Result> {
    for (let step = steps.next();; step = steps.next()) {
      if (step.done === true) return step.value;
      if (this.mustPause(step.value)) await this.#scheduler.pause();
    }
  }
}
