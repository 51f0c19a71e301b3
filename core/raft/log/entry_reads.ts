// The reads of entries from storage that are in progress, and the entries that they have returned.

import type { Entry } from "../entry.ts";
import { INDEX_ZERO, type LogIndex, type NodeId } from "../ids.ts";

/** Who needs entries that have left memory. Each reader has one read at a time. */
export type EntryReader =
  /** This node applies them, or checks whether a corrupt entry has become readable again. */
  | { readonly purpose: "apply" | "recheck"; readonly peer?: undefined }
  /** A follower lags, or a peer repairs its log. */
  | { readonly purpose: "append" | "repair"; readonly peer: NodeId };

/** The reader for the node's own state machine. */
export const APPLYING_READER: EntryReader = { purpose: "apply" };

/** The state of one reader. */
export interface EntryRead {
  readonly reader: EntryReader;
  /** The first entry of the read in progress; null if none is. */
  pendingIndex: LogIndex | null;
  /** No read begins before this time, because the last one found nothing usable. */
  notBeforeMs: number;
  /** The intact entries with which the last read began. */
  entries: readonly Entry[];
}

/** The disk work that has been pending past the host's deadline. */
export interface DiskStalls {
  /** A read of the log. */
  readonly log: boolean;
  /** A read of a stored snapshot. */
  readonly snapshot: boolean;
  /** Work beside the log, such as a snapshot, for which new entries wait by now. */
  readonly writes: boolean;
}

/** The readers of a node, and what their reads have found out. */
export interface EntryReads {
  /** The readers that wait for a read, pause after one, or have entries left, by `readerKeyOf`. */
  readonly byReader: Map<string, EntryRead>;
  /** The last applied entry that has turned out corrupt. A snapshot must replace the log up to it. */
  corruptIndex: LogIndex;
  /** No snapshot is taken for that reason before this time, because the last one failed. */
  snapshotNotBeforeMs: number;
  stalled: DiskStalls;
  /** While a read of the log has stalled, followers get a snapshot for the entries up to this one. */
  skippedIndex: LogIndex;
  /** The leader makes no further attempt to get around a stall before this time. */
  retryAtMs: number;
}

/** Returns the reads of a node that starts. */
export function createEntryReads(): EntryReads {
  return {
    byReader: new Map(),
    corruptIndex: INDEX_ZERO,
    snapshotNotBeforeMs: -Infinity,
    stalled: { log: false, snapshot: false, writes: false },
    skippedIndex: INDEX_ZERO,
    retryAtMs: -Infinity,
  };
}

/** Returns the key of a reader. */
export function readerKeyOf({ purpose, peer }: EntryReader): string {
  return peer === undefined ? purpose : `${purpose} ${peer}`;
}
