// Finds the changes of one key, in time that does not depend on how many other keys have changed.

import type { Key } from "../records/key.ts";
import type { KvRecord } from "../records/record.ts";
import type { StoredRecord } from "../records/stored_record.ts";
import type { TreeReader } from "../records/tree.ts";
import type { HistoryReader } from "./history.ts";

/** A write or the deletion of a key. */
export interface KeyChange {
  /** The revision of the change. */
  readonly revision: number;
  /** The record that the change wrote; null for a deletion. */
  readonly record: KvRecord | null;
}

/** Returns the last change of a key up to a revision; undefined if the history has none. */
export function lastChangeOf(
  { records, history, compactRevision }: {
    readonly records: TreeReader<StoredRecord>;
    readonly history: HistoryReader;
    readonly compactRevision: number;
  },
  key: Key,
  { revision }: { readonly revision: number },
): KeyChange | undefined {
  const live = records.get(key);
  if (live !== undefined && live.modRevision <= revision) {
    return { revision: live.modRevision, record: live.toRecord() };
  }
  const past = history.last(key, revision);
  // The sweep may not have dropped a compacted version yet.
  if (past === undefined || past.endRevision <= compactRevision) return undefined;
  const { record, endRevision } = past;
  // If a write had ended this version, that write would have been found instead. So a deletion did.
  if (endRevision <= revision) return { revision: endRevision, record: null };
  return { revision: record.modRevision, record: record.toRecord() };
}
