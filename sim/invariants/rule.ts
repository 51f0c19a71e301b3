// The interface of a checker of an invariant, and the events that it receives.
//
// In a step, a node takes one or more inputs and then hands out its messages and writes. A batch is
// one write of entries, term and vote to the disk.

import type { Configuration, LogIndex, NodeStatus } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeObserver } from "../observe/observer.ts";

/** A node at the end of a step. */
export interface NodeView {
  /** Its own status. */
  readonly status: NodeStatus;
  /** The configuration that it uses. */
  readonly configuration: Configuration;
  /** Index of that configuration in the log. */
  readonly configurationIndex: number;
}

/** A step of a node that has changed something. */
export interface Step {
  readonly node: ObservableNode;
  /** State now. */
  readonly now: NodeView;
  /** State at the end of the step before; null if this is its first since it started. */
  readonly before: NodeView | null;
}

/** Entries that were not known to be committed before. */
export interface Commit extends Step {
  /** The first of them. */
  readonly first: LogIndex;
  /** The last of them. */
  readonly last: LogIndex;
}

/**
 * The checker of an invariant. It implements only the hooks at which the invariant can break. The
 * message of each violation begins with the invariant's number and name.
 */
export interface Rule extends Omit<Partial<NodeObserver>, "onStepped"> {
  /** Called after every step of a node, before the messages of that step leave. */
  onCycle?(node: ObservableNode, status: NodeStatus): void;
  /** Called after a step that has changed the node's status or configuration. */
  onStepped?(step: Step): void;
  /** Called when a term gets its first leader. */
  onElected?(step: Step): void;
  /** Called when a node's commit index passes that of the global log. */
  onCommitting?(commit: Commit): void;
  /** Called after `onStepped`, once the global log has recorded the commits of that step. */
  onCommitted?(step: Step): void;
}
