// The read-only view of a node that observers, such as the invariant checks, receive. It shows the
// node's status in memory, and the durable state that would survive a crash. Both `SimulatedNode`
// and the simulator of whole server processes (`sim/nodes`) provide this view.

import type {
  Configuration,
  HardState,
  Inspection,
  LogIndex,
  LogPosition,
  NodeId,
  NodeStatus,
  Term,
} from "@raftkv/core/raft";
import type { NodeClock } from "../clock/clock.ts";

/** The durable state of a node. */
export interface ObservableDisk {
  /** The durable term and vote. */
  readonly hardState: HardState;
  /**
   * The index of the last durable entry. If the log is empty, the last index that was compacted.
   */
  readonly lastIndex: LogIndex;
  /** The durable term at `index`; null if it is before `baseIndex` or after `lastIndex`. */
  termAt(index: LogIndex): Term | null;
  /** The index of the last entry that was removed by log compaction; 0 if there is none. */
  readonly baseIndex: LogIndex;
  /**
   * The last entry that a snapshot on disk covers, even if the node has not yet been told of it; 0
   * if there is none. With the production store, it may omit snapshots that the node has saved
   * itself.
   */
  readonly snapshotIndex: LogIndex;
  /** Whether `index` is before `baseIndex`, so that not even its term is left. */
  isCompacted(index: LogIndex): boolean;
  /**
   * Whether the content of the entry at `index` was lost to disk corruption. Its term is still
   * known.
   */
  isLost(index: LogIndex): boolean;
  /**
   * Whether disk corruption has destroyed every snapshot from which the log could be replayed. The
   * node then waits for a snapshot from a peer.
   */
  readonly isStateLost: boolean;
  /** The node's record on disk of the last entry that it applied, if there is such a record. */
  readonly lastApplied?: LogPosition | null;
  /**
   * Whether the disk was rolled back to an older copy, and its log is still shorter than it was.
   */
  readonly isSetBack?: boolean;
}

/** A node as an observer sees it. */
export interface ObservableNode {
  /** The id of the node. */
  readonly id: NodeId;
  /** The id of the node's data directory. */
  readonly incarnation: string;
  /** The node's monotonic clock. */
  readonly clock: Pick<NodeClock, "monotonicMs">;
  /** The node's durable state, which would survive a crash. */
  readonly disk: ObservableDisk;
  /** Returns the status that the node itself reports, or null while it is down. */
  status(): NodeStatus | null;
  /** The configuration that the node currently uses, or null while it is down. */
  readonly configuration: Configuration | null;
  /** The log index of the node's current configuration, or null while the node is down. */
  readonly configurationIndex: number | null;
  /**
   * The node's replica, or null while the node is down. Its `hasState` tells whether the node may
   * serve from its own state, which must be no older than that of its last run.
   */
  readonly replica?:
    | { readonly hasState: boolean; inspect?(entriesMax: number): Inspection }
    | null;
  /**
   * The hash of the node's state machine; null if the machine has no hash. It may also be null
   * while the node is down.
   */
  readonly stateHash: string | null;
}
