// The read-only view of a node that observers, such as the invariant checks, receive. It shows the
// node's status in memory, and the durable state that would survive a crash. Both `SimulatedNode`
// and the simulator of whole server processes (`sim/nodes`) provide this view.

import type {
  Configuration,
  HardState,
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
  /** The last durable entry, or the last that a snapshot covers. */
  readonly lastIndex: LogIndex;
  /** The durable term at `index`; null if it is compacted away or not there. */
  termAt(index: LogIndex): Term | null;
  /** The last compacted entry; 0 if there is none. */
  readonly baseIndex: LogIndex;
  /**
   * The last entry that a snapshot on disk covers, even if the node has not yet been told of it.
   */
  readonly snapshotIndex: LogIndex;
  /** Whether `index` is compacted away. */
  isCompacted(index: LogIndex): boolean;
  /**
   * Whether the content of the entry at `index` was lost to disk damage. Its term is still known.
   */
  isLost(index: LogIndex): boolean;
  /**
   * Whether disk damage has destroyed every snapshot from which the log could be replayed. The node
   * then waits for a snapshot from a peer.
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
  /** The id of its data directory. */
  readonly incarnation: string;
  /** Its clock. */
  readonly clock: Pick<NodeClock, "monotonicMs">;
  /** Its disk. */
  readonly disk: ObservableDisk;
  /** Returns its own status, or null while it is down. */
  status(): NodeStatus | null;
  /** The configuration that the node currently uses, or null while it is down. */
  readonly configuration: Configuration | null;
  /** Index of that configuration in its log, or null while it is down. */
  readonly configurationIndex: number | null;
  /** Its replica, or null while it is down. */
  readonly replica?: { readonly hasState: boolean } | null;
  /** The hash of its state, or null while it is down or if its machine has none. */
  readonly stateHash: string | null;
}
