// The checker of a counter: each acknowledged addition counts once, each unknown one at most once.

import { assert } from "@std/assert";
import { isNotApplied } from "./failures.ts";

/** The bounds of a counter that begins at 0. */
export class Tally {
  #min = 0;
  #max = 0;

  /** Notes an addition of 1. `send` returns false if its condition failed. */
  async add(send: () => Promise<unknown>): Promise<void> {
    this.#max++;
    try {
      if (await send() === false) this.#max--;
      else this.#min++;
    } catch (error) {
      if (isNotApplied(error)) this.#max--;
      throw error;
    }
  }

  /** Checks a linearizable read of the counter. */
  async read(send: () => Promise<number>): Promise<void> {
    const min = this.#min;
    const count = await send();
    assert(min <= count && count <= this.#max, `A counter is ${count}, not ${min} to ${this.#max}`);
  }
}
