// The checker of a counter: Each acknowledged addition counts once, and a refused one does not
// count. The workload names the invariant that a wrong count breaks.
//
// A violation:
// 1. A client adds 1 to a counter of 0, and the response is lost.
// 2. The client retries, and the store applies the addition again.
// 3. A read returns 2.
//
// Exceptions:
// - An addition that is in progress, or whose outcome is unknown, may count once or not at all.

import type { Rule } from "../../rules.ts";
import { check, isNotApplied } from "./failures.ts";

/** The bounds of a counter that begins at 0. */
export class Tally {
  readonly #rule: Rule;
  #min = 0;
  #max = 0;

  /** @param rule The promise that a wrong count breaks. */
  constructor(rule: Rule) {
    this.#rule = rule;
  }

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
    const max = this.#max;
    check[this.#rule](min <= count && count <= max, `A counter is ${count}, not ${min} to ${max}`);
  }
}
