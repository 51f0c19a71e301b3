// Measures an import before it writes.

import type { Client } from "@raftkv/client";
import {
  type ChangeEstimate,
  estimateStoredValueBytes,
  measureWrites,
} from "../../bulk/footprints.ts";
import type { Pair } from "../../sources/pair.ts";
import { PairBatch } from "./batch.ts";

/** The keys of an import, and the sizes of their values. */
export class ImportSizeEstimator {
  readonly #sizes = new Map<string, number>();
  #batch: PairBatch | null = null;
  #batches = 0;

  add(pair: Pair): void {
    this.#sizes.set(pair.key, estimateStoredValueBytes(pair.value));
    const item = { pair, place: 0, before: 0 };
    if (this.#batch?.maybeAdd(item) === true) return;
    this.#batch = new PairBatch(item);
    this.#batches++;
  }

  /**
   * Adds a key without counting revisions for it. This is for an import from etcd, which compacts
   * the history anyway.
   */
  addSize(key: string, sizeBytes: number): void {
    this.#sizes.set(key, sizeBytes);
  }

  /**
   * Reads the values that the import would replace, and estimates its effect on the store and the
   * history.
   */
  measure(client: Client): Promise<ChangeEstimate & { readonly existing: readonly string[] }> {
    return measureWrites(client, { sizes: this.#sizes, revisions: this.#batches });
  }
}
