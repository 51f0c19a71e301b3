/**
 * Stores pairs with concurrent requests, and reports up to which one all are stored.
 *
 * @module
 */

import type { PlacedPair } from "./input.ts";
import type { Pair } from "./pair.ts";

/**
 * The number of concurrent requests: enough to fill batches, few enough to leave room for others.
 */
export const IMPORT_CONCURRENCY: number = 32;
/** The total size of their values: with more, the leader's heartbeats would be late. */
export const IMPORT_BYTES: number = 2_097_152;

/** The result of an import. */
export interface ImportResult {
  /** The number of stored pairs. */
  readonly stored: number;
  /** The number of pairs that were skipped because they had a lease. */
  readonly leased: number;
  /** The reason why it ended early; null if it is complete. */
  readonly failure: ImportFailure | null;
}

/** The early end of an import. */
export interface ImportFailure {
  /** The number of pairs before the first one that may not be stored. */
  readonly before: number;
  /** That one; undefined if it could not be read. */
  readonly pair: Pair | undefined;
  readonly error: unknown;
}

/** The options of an import. */
export interface ImportOptions {
  readonly pairs: AsyncIterable<PlacedPair> | Iterable<PlacedPair>;
  readonly put: (pair: Pair) => Promise<unknown>;
  /** The number of pairs to skip because they are stored; 0 if not given. */
  readonly skip?: number;
  /** Ends the import after the current requests. */
  readonly signal?: AbortSignal;
  /** Called after each pair that was stored. */
  readonly onStored?: (stored: number, place: number) => void;
}

/**
 * Imports until the end or the first failure, then waits for the current requests. Of two pairs
 * with the same key, the later is sent after the earlier is stored, so that its value remains.
 */
export async function importPairs(options: ImportOptions): Promise<ImportResult> {
  const { skip = 0, signal, onStored } = options;
  const underWay = new Map<string, Promise<void>>();
  let [read, stored, leased, bytes] = [0, 0, 0, 0];
  let failure = null as ImportFailure | null;
  const fail = (found: ImportFailure) => {
    if (failure === null || found.before < failure.before) failure = found;
  };
  const send = async ({ pair, place }: PlacedPair, before: number) => {
    const { length } = pair.value.json;
    bytes += length;
    try {
      await options.put(pair);
      stored += 1;
      onStored?.(stored, place);
    } catch (error) {
      fail({ before, pair, error });
    } finally {
      bytes -= length;
      underWay.delete(pair.key);
    }
  };
  const hasRoom = ({ value }: Pair) =>
    underWay.size === 0 ||
    (underWay.size < IMPORT_CONCURRENCY && bytes + value.json.length <= IMPORT_BYTES);
  try {
    for await (const placed of options.pairs) {
      const { pair } = placed;
      if (read >= skip && pair.isLeased === true) leased += 1;
      else if (read >= skip) {
        await underWay.get(pair.key);
        while (!hasRoom(pair)) await Promise.race(underWay.values());
        if (failure !== null) break;
        signal?.throwIfAborted();
        underWay.set(pair.key, send(placed, read));
      }
      read += 1;
    }
  } catch (error) {
    fail({ before: read, pair: undefined, error });
  }
  await Promise.all(underWay.values());
  return { stored, leased, failure };
}
