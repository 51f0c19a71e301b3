// Draws the sizes of the keys, values and requests that simulated clients send. All clients of a
// run share one `RandomSizeSource`.
//
// In a "heavy" run, sizes go up to the limits of the store. Large requests are slow to simulate,
// because every node copies and hashes each byte many times. A heavy run therefore has a budget of
// bytes. Once that is spent, it uses the smaller "light" sizes, which other runs use from the
// start.

import type { Random } from "@raftkv/core";
import { randomLogUniform } from "../clock/chance.ts";

/**
 * The total bytes of requests and responses that a run with large requests may use before it falls
 * back to small sizes.
 */
export const LARGE_REQUEST_BUDGET_BYTES = 10 << 20;

/**
 * The extra bytes that each key of a request with many keys takes from the budget for large
 * requests.
 */
export const BUDGET_COST_PER_KEY_BYTES = 1_500;

/** Draws random sizes for keys, values and requests, and tracks the run's budget for large ones. */
export class RandomSizeSource {
  readonly #random: Random;
  /** For each size limit used so far, whether this run prefers sizes near that limit. */
  readonly #prefersNearLimit = new Map<number, boolean>();
  #bytesLeft: number;

  /**
   * Sizes reach the store's limits until `budgetBytes` are spent. Pass 0 for a run with small sizes
   * only.
   */
  constructor(random: Random, budgetBytes: number) {
    this.#random = random;
    this.#bytesLeft = budgetBytes;
  }

  /**
   * Whether some of the budget for large requests is left, so that sizes still reach the store's
   * limits.
   */
  get isHeavy(): boolean {
    return this.#bytesLeft > 0;
  }

  /** Takes the bytes of a request or a reply from the budget. */
  spend(bytes: number): void {
    this.#bytesLeft -= bytes;
  }

  /**
   * Returns a random size from 1 to `limit`, or to at most `light` if the budget for large requests
   * is spent. All orders of magnitude are equally likely, except that the upper bound and the size
   * just below it are more frequent.
   *
   * A run with a budget picks half of the limits at random. Most sizes for those are above a
   * twentieth of the limit, so that several large things occur together.
   */
  upTo(limit: number, light: number = limit): number {
    const most = this.isHeavy ? limit : Math.min(limit, light);
    const dice = this.#random();
    if (dice < 0.12) return Math.max(1, dice < 0.09 ? most : most - 1);
    const least = dice < 0.9 && this.isHeavy && this.#isNearLimitPreferred(limit)
      ? Math.ceil(most / 20)
      : 1;
    return Math.floor(randomLogUniform(this.#random, { least, most: most + 1 }));
  }

  /**
   * Returns a random size for a limit that the store checks when it applies a command. While the
   * budget for large requests lasts, the size is mostly the limit itself, one less or one more.
   */
  around(limit: number, light: number): number {
    if (!this.isHeavy || this.#random() < 0.25) return this.upTo(limit, light);
    return limit - 1 + Math.floor(this.#random() * 3);
  }

  /** Pads `text` with dots to a random size that {@linkcode RandomSizeSource.upTo} draws. */
  padded(text: string, limit: number, light: number = limit): string {
    return text.padEnd(this.upTo(limit, light), ".");
  }

  #isNearLimitPreferred(limit: number): boolean {
    if (!this.#prefersNearLimit.has(limit)) this.#prefersNearLimit.set(limit, this.#random() < 0.5);
    return this.#prefersNearLimit.get(limit)!;
  }
}
