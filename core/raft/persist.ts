// The durable state of a node, and the batches that change it.

import type { Entry, StoredEntry } from "./entry.ts";
import type { BatchId, LogPosition, NodeId, Term } from "./ids.ts";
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

/** The state that storage recovers when it is opened. */
export interface DurableState {
  /** The last durable term and vote; term 0 in a new directory. */
  readonly hardState: HardState;
  /** The newest complete snapshot. */
  readonly snapshot: SnapshotMeta | null;
  /**
   * The position before the first of `entries`: at or before the snapshot's last entry, unless no
   * snapshot is intact (see {@linkcode isStateLost}).
   */
  readonly base: LogPosition;
  /** All stored entries after `base`, contiguous; some may be corrupt. */
  readonly entries: readonly StoredEntry[];
}

/**
 * Whether the log begins after compacted entries, but no snapshot of them is intact. The node can
 * still vote, but needs a snapshot from another node before it can apply entries.
 */
export function isStateLost({ snapshot, base }: DurableState): boolean {
  return snapshot === null && base.index > 0;
}
