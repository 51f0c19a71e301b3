// The pairs that an import stores in one transaction.

import { Batch, type BatchLimits } from "@raftkv/client/bulk/internal";
import { LIMITS } from "@raftkv/core";
import type { PlacedPair } from "../../sources/input.ts";
import type { Pair } from "../../sources/pair.ts";

/** Stores all of the pairs at one revision, or none. Their keys differ. */
export type PairWriter = (pairs: readonly Pair[]) => Promise<unknown>;

/** A pair, with the number of pairs before it in the input. */
export interface NumberedPair extends PlacedPair {
  readonly before: number;
}

/** The most operations of a transaction. */
export const BATCH_PAIRS_MAX: number = LIMITS.commitOperationsMax;

/** Each unit of a size is at most three bytes, so a batch fits into a request of 1.5 MiB. */
const IMPORT_BATCH: BatchLimits<NumberedPair> = {
  itemsMax: BATCH_PAIRS_MAX,
  sizeMax: 400_000,
  // A key is not JSON yet, and an escape has six bytes.
  sizeOf: ({ pair }) => 2 * pair.key.length + pair.value.json.length,
};

/** Pairs with different keys, in the order of the input. */
export class PairBatch extends Batch<NumberedPair> {
  readonly #keys = new Set<string>();

  constructor(first: NumberedPair) {
    super(IMPORT_BATCH);
    this.maybeAdd(first);
  }

  override maybeAdd(item: NumberedPair): boolean {
    if (this.#keys.has(item.pair.key) || !super.maybeAdd(item)) return false;
    this.#keys.add(item.pair.key);
    return true;
  }

  sharesKeyWith(other: PairBatch): boolean {
    return !this.#keys.isDisjointFrom(other.#keys);
  }
}
