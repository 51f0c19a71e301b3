// Reads all entries of a store that has just been opened, for the checks that compare them with the
// ledger. The store itself has loaded only the newest ones.

import {
  type DurableState,
  isCorrupt,
  recoveredCorruptEntries,
  type StoredEntry,
} from "@raftkv/core/raft";
import { readRecoveredLog, type UnchangedStore } from "@raftkv/storage";

/**
 * Returns the recovered state with all its entries. Returns null if the reads have found other entries
 * corrupt than the start did.
 */
export async function readWholeLog(store: UnchangedStore): Promise<DurableState | null> {
  const { hardState, snapshot, base } = store.recovered;
  const entries: StoredEntry[] = (await Array.fromAsync(readRecoveredLog(store))).flat();
  const [read, found] = [entries.filter(isCorrupt), recoveredCorruptEntries(store.recovered)]
    .map((corrupt) => corrupt.map(({ index }) => index).join());
  return read === found ? { hardState, snapshot, base, entries } : null;
}
