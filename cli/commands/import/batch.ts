// The pairs that an import stores in one transaction.

import { LIMITS } from "@raftkv/core";
import type { PlacedPair } from "../../sources/input.ts";
import type { Pair } from "../../sources/pair.ts";

/** The most operations of a transaction. */
export const BATCH_PAIRS_MAX: number = LIMITS.commitOperationsMax;
/** Each unit of a length is at most three bytes, so a batch fits into a request of 1.5 MiB. */
const BATCH_LENGTH_MAX = 400_000;

/** Stores all of the pairs at one revision, or none. Their keys differ. */
export type PairWriter = (pairs: readonly Pair[]) => Promise<unknown>;

/** A pair, with the number of pairs before it in the input. */
export interface NumberedPair extends PlacedPair {
  readonly before: number;
}

/** Pairs with different keys, in the order of the input. The first may have any size. */
export class Batch {
  readonly writer: PairWriter;
  readonly items: NumberedPair[] = [];
  /** The size of its pairs, in characters. */
  length = 0;
  readonly #keys = new Set<string>();

  constructor(writer: PairWriter) {
    this.writer = writer;
  }

  /** Whether a further pair fits. */
  takes(pair: Pair, writer: PairWriter): boolean {
    return writer === this.writer && this.items.length < BATCH_PAIRS_MAX &&
      this.length + lengthOf(pair) <= BATCH_LENGTH_MAX && !this.#keys.has(pair.key);
  }

  add(item: NumberedPair): void {
    this.items.push(item);
    this.length += lengthOf(item.pair);
    this.#keys.add(item.pair.key);
  }

  sharesKeyWith(other: Batch): boolean {
    return !this.#keys.isDisjointFrom(other.#keys);
  }
}

/** A key is not JSON yet, and an escape has six bytes. */
function lengthOf({ key, value }: Pair): number {
  return 2 * key.length + value.json.length;
}
