// Checks a counter: each acknowledged addition counts exactly once, and a refused one does not
// count. The workloads of counters, updates and locks use it. Each names the invariant under which
// a wrong count is reported.
//
// A violation:
// 1. A client adds 1 to a counter of 0, and the response is lost.
// 2. The client retries, and the store applies the addition again.
// 3. A read returns 2.
//
// Exceptions:
// - An addition that is in progress, or whose outcome is unknown, may count once or not at all.

import type { InvariantKey } from "../../rules.ts";
import { check, isNotApplied } from "./failures.ts";

/** Tracks the lowest and the highest value that a counter may have. The counter begins at 0. */
export class CounterBoundsChecker {
  readonly #rule: InvariantKey;
  #min = 0;
  #max = 0;

  /** @param rule The invariant under which a wrong count is reported. */
  constructor(rule: InvariantKey) {
    this.#rule = rule;
  }

  /**
   * Calls `send` to add 1, and records the outcome. `send` returns false if its condition failed.
   */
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
