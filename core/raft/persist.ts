// The durable state of a node, and the batches that change it.

import type { Entry, StoredEntry } from "./entry.ts";
import type { BatchId, LogIndex, LogPosition, NodeId, Term } from "./ids.ts";
import type { SnapshotMeta } from "./snapshot/snapshot.ts";

/** Term and vote (§5.2). They are one record, so that a crash loses both or neither. */
export interface HardState {
  /** The node's current term. */
  readonly term: Term;
  /** The candidate that this node voted for in `term`, or null. */
  readonly votedFor: NodeId | null;
}

/** State that storage makes durable with one write and one sync. */
export interface PersistBatch {
  /** The id of the batch, which the host returns once the batch is durable. */
  readonly ticket: BatchId;
  /** The new term and vote, or null if they did not change. */
  readonly hardState: HardState | null;
  /** Contiguous entries. They replace all stored entries from the index of the first one on. */
  readonly entries: readonly Entry[];
  /** Intact copies of corrupt entries. Each replaces only the entry at its own index. */
  readonly repairs: readonly Entry[];
}

/** The facts that a node needs about the entries that stay on disk at its start. */
export interface LogOutline {
  /** The last of these entries. */
  readonly last: LogPosition;
  /**
   * The first entry of each term after that of the log's base, in order. Its timestamp is null if it
   * is unknown.
   */
  readonly terms: readonly (LogPosition & { readonly timeMs: number | null })[];
  /** The intact configuration entries, in order. */
  readonly configurations: readonly Entry[];
  /** The corrupt entries, in order. */
  readonly corrupt: readonly LogPosition[];
}

/** Stored entries to read. */
export interface EntryRange {
  /** The first entry. */
  readonly first: LogIndex;
  /** The read ends with this entry at the latest. */
  readonly last: LogIndex;
  /** The most bytes of entries to return, unless the first entry alone is larger. */
  readonly bytesMax: number;
}

/** The state that storage recovers when it is opened. */
export interface DurableState {
  /** The last durable term and vote; term 0 in a new directory. */
  readonly hardState: HardState;
  /** The newest complete snapshot. */
  readonly snapshot: SnapshotMeta | null;
  /**
   * The position before the log: at or before the snapshot's last entry, unless no
   * snapshot is intact (see {@linkcode isStateLost}).
   */
  readonly base: LogPosition;
  /** Describes the entries between `base` and `entries`; absent if there are none. */
  readonly older?: LogOutline;
  /**
   * The newest entries, as many as a running node keeps in memory; some may be corrupt.
   * `Storage.readEntries` reads the older ones.
   */
  readonly entries: readonly StoredEntry[];
}

/**
 * Whether the log begins after compacted entries, but no snapshot of them is intact. The node can
 * still vote, but needs a snapshot from another node before it can apply entries.
 */
export function isStateLost({ snapshot, base }: DurableState): boolean {
  return snapshot === null && base.index > 0;
}
