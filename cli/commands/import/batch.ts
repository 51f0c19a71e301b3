// The pairs that an import stores in one transaction.

import { Batch, type BatchLimits } from "@raftkv/client/bulk";
import { LIMITS } from "@raftkv/core";
import type { PairWithProgress } from "../../sources/input.ts";
import type { Pair } from "../../sources/pair.ts";

/** Stores key-value pairs atomically, at one revision. No key occurs twice among them. */
export type PairWriter = (pairs: readonly Pair[]) => Promise<unknown>;

/** A pair, with the number of pairs before it in the input. */
export interface PairWithInputIndex extends PairWithProgress {
  readonly before: number;
}

/** The most operations of a transaction. */
export const BATCH_PAIRS_MAX: number = LIMITS.commitOperationsMax;

/**
 * The limits of a batch. Each unit that `sizeOf` counts takes at most three bytes, so a batch
 * within them fits in a request of 1.5 MiB. A larger pair is a batch of its own.
 */
const IMPORT_BATCH_LIMITS: BatchLimits<PairWithInputIndex> = {
  itemsMax: BATCH_PAIRS_MAX,
  sizeMax: 400_000,
  // The key counts twice, because JSON may escape a character as six bytes.
  sizeOf: ({ pair }) => 2 * pair.key.length + pair.value.json.length,
};

/** The key-value pairs for one transaction, in input order. It accepts each key only once. */
export class PairBatch extends Batch<PairWithInputIndex> {
  readonly #keys = new Set<string>();

  constructor(first: PairWithInputIndex) {
    super(IMPORT_BATCH_LIMITS);
    this.maybeAdd(first);
  }

  override maybeAdd(item: PairWithInputIndex): boolean {
    if (this.#keys.has(item.pair.key) || !super.maybeAdd(item)) return false;
    this.#keys.add(item.pair.key);
    return true;
  }

  sharesKeyWith(other: PairBatch): boolean {
    return !this.#keys.isDisjointFrom(other.#keys);
  }
}
