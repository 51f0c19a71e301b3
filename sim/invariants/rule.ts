// A rule: what must hold at certain moments, whatever happens.

import type { Configuration, LogIndex, NodeStatus } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeObserver } from "../observe/observer.ts";

/** A node at the end of a step. */
export interface NodeView {
  /** Its own status. */
  readonly status: NodeStatus;
  /** The members in force for it. */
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
 * A rule with the memory it needs; it looks only at the moments at which it can be broken. Each of
 * its violations begins with its number and name.
 */
export interface Rule extends Omit<Partial<NodeObserver>, "onStepped"> {
  /** A node has ended a step, whether that changed it or not; what it sends leaves next. */
  onTurned?(node: ObservableNode, status: NodeStatus): void;
  /** A node's status or configuration has changed. */
  onStepped?(step: Step): void;
  /** A node leads in a term, for the first time. */
  onElected?(step: Step): void;
  /** A node has found out that more is committed; the global log does not know it yet. */
  onCommitting?(commit: Commit): void;
  /** The same step, now that the global log knows all that is committed. */
  onCommitted?(step: Step): void;
}
