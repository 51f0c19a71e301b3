// A node as observers see it: its own status, and the state that its disk would leave after a
// crash.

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
  /** The last entry that a snapshot covers, whether its node knows that or not. */
  readonly snapshotIndex: LogIndex;
  /** Whether `index` is compacted away. */
  isCompacted(index: LogIndex): boolean;
  /** Whether the entry at `index` was lost to damage; its term is known nevertheless. */
  isLost(index: LogIndex): boolean;
  /** Whether every snapshot that reaches the log was lost to damage: the node waits for another. */
  readonly isStateLost: boolean;
  /** The last applied entry that is recorded, if any is. */
  readonly lastApplied?: LogPosition | null;
  /** Whether it lacks entries that it held before it was set back to an earlier state. */
  readonly isSetBack?: boolean;
}

/** A node as an observer sees it. */
export interface ObservableNode {
  /** The node. */
  readonly id: NodeId;
  /** The id of its data directory. */
  readonly incarnation: string;
  /** Its clock. */
  readonly clock: Pick<NodeClock, "monotonicMs">;
  /** Its disk. */
  readonly disk: ObservableDisk;
  /** Returns its own status, or null while it is down. */
  status(): NodeStatus | null;
  /** The members in force for it, or null while it is down. */
  readonly configuration: Configuration | null;
  /** Index of that configuration in its log, or null while it is down. */
  readonly configurationIndex: number | null;
  /** Its replica, or null while it is down. */
  readonly replica?: { readonly hasState: boolean } | null;
  /** The hash of its state, or null while it is down or if its machine has none. */
  readonly stateHash: string | null;
}
