// Reads a recovered log from end to end, without holding it in memory.

import type { Storage } from "@raftkv/core";
import {
  type DurableState,
  indexAfter,
  type LogIndex,
  recoveredLastIndex,
  type StoredEntry,
} from "@raftkv/core/raft";

const BATCH_BYTES_MAX = 1_048_576;

/** A store that has not been written to since it was opened. */
export interface UnchangedStore extends Pick<Storage, "readEntries"> {
  /** The state with which it was opened. */
  readonly recovered: DurableState;
}

/** Yields the entries of a recovered log after `afterIndex`, in batches. Some may be corrupt. */
export async function* readRecoveredLog(
  store: UnchangedStore,
  afterIndex = 0,
): AsyncGenerator<readonly StoredEntry[]> {
  const { recovered } = store;
  const last = recoveredLastIndex(recovered) - recovered.entries.length as LogIndex;
  let first = Math.max(afterIndex, recovered.base.index) + 1 as LogIndex;
  while (first <= last) {
    const entries = await store.readEntries({ first, last, bytesMax: BATCH_BYTES_MAX });
    if (entries.length === 0) throw new Error(`Cannot read the log: It lacks entry ${first}`);
    yield entries;
    first = indexAfter(first, entries.length);
  }
  yield recovered.entries.slice(first - last - 1);
}
