// Draws the sizes of what clients send, from one to the limit of the store.

import type { Random } from "@raftkv/core";
import { logUniform } from "../clock/chance.ts";

/** The bytes of requests and replies after which a heavy run goes on with light sizes. */
export const HEAVY_BYTES = 10 << 20;

/** The bytes of the budget that each of many keys takes beside its size. */
export const KEY_COST_BYTES = 1_500;

/** The sizes of one run. Every node copies and hashes each byte many times, hence the budget. */
export class Sizes {
  readonly #random: Random;
  /** The limits that were drawn for, and whether the run presses against each. */
  readonly #pressed = new Map<number, boolean>();
  #bytesLeft: number;

  /** Draws up to the limits until `budgetBytes` are spent. */
  constructor(random: Random, budgetBytes: number) {
    this.#random = random;
    this.#bytesLeft = budgetBytes;
  }

  /** Whether sizes still reach the limits. */
  get isHeavy(): boolean {
    return this.#bytesLeft > 0;
  }

  /** Takes the bytes of a request or a reply from the budget. */
  spend(bytes: number): void {
    this.#bytesLeft -= bytes;
  }

  /**
   * Returns a size from 1 to `limit`, or to `light` without a budget. All orders of magnitude are equally
   * likely. The bound and the size below it come more often. A heavy run presses against half of the
   * limits: most of those sizes are above a twentieth of the limit, so that large things meet.
   */
  upTo(limit: number, light: number = limit): number {
    const most = this.isHeavy ? limit : Math.min(limit, light);
    const dice = this.#random();
    if (dice < 0.12) return Math.max(1, dice < 0.09 ? most : most - 1);
    const least = dice < 0.9 && this.isHeavy && this.#isPressed(limit) ? Math.ceil(most / 20) : 1;
    return Math.floor(logUniform(this.#random, { least, most: most + 1 }));
  }

  /** Returns a size for a limit that the store checks at apply: often at it, one below or one above. */
  around(limit: number, light: number): number {
    if (!this.isHeavy || this.#random() < 0.25) return this.upTo(limit, light);
    return limit - 1 + Math.floor(this.#random() * 3);
  }

  /** Pads a text to a size that {@linkcode Sizes.upTo} draws. */
  padded(text: string, limit: number, light: number = limit): string {
    return text.padEnd(this.upTo(limit, light), ".");
  }

  #isPressed(limit: number): boolean {
    if (!this.#pressed.has(limit)) this.#pressed.set(limit, this.#random() < 0.5);
    return this.#pressed.get(limit)!;
  }
}
