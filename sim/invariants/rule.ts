// The interface of a checker of an invariant, and the events that it receives.
//
// In a step, a node takes one or more inputs and then hands out its messages and writes. A batch is
// one write of entries, term and vote to the disk.

import type { Configuration, LogIndex, NodeStatus } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeObserver } from "../observe/observer.ts";

/** A node at the end of a step. */
export interface NodeStatusAndConfiguration {
  /** The status that the node itself reports. */
  readonly status: NodeStatus;
  /** The configuration that the node uses. */
  readonly configuration: Configuration;
  /** The log index of the node's configuration. */
  readonly configurationIndex: number;
}

/** A step of a node that has changed its status or its configuration. */
export interface NodeStatusChange {
  readonly node: ObservableNode;
  /** The node's status and configuration after this step. */
  readonly now: NodeStatusAndConfiguration;
  /**
   * The `now` of the node's previous `NodeStatusChange`; null for its first step since it started.
   */
  readonly before: NodeStatusAndConfiguration | null;
}

/** A step in which a node commits entries that no node was known to have committed before. */
export interface Commit extends NodeStatusChange {
  /** The index of the first newly committed entry. */
  readonly first: LogIndex;
  /** The index of the last newly committed entry. */
  readonly last: LogIndex;
}

/**
 * The checker of an invariant. It implements only the hooks at which the invariant can break. The
 * message of each violation begins with the invariant's number and name.
 */
export interface Rule extends Omit<Partial<NodeObserver>, "onStepped"> {
  /** Called after every step of a node, before the messages of that step leave. */
  onCycle?(node: ObservableNode, status: NodeStatus): void;
  /**
   * Called after a step that has changed the node's term, role, indexes, revision or configuration.
   */
  onStepped?(step: NodeStatusChange): void;
  /** Called when a term gets its first leader. */
  onElected?(step: NodeStatusChange): void;
  /** Called when a node's commit index exceeds the highest one that any node has had so far. */
  onCommitting?(commit: Commit): void;
  /** Called after `onStepped`, once the global log has recorded the commits of that step. */
  onCommitted?(step: NodeStatusChange): void;
}
