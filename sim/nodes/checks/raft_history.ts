// Keeps one checker of Raft's invariants for all nodes of a store. A restore or a recovery begins a
// new store, with a new checker.

import { crc32 } from "node:zlib";
import {
  DEFERRING_FLOW_CONTROL,
  type Entry,
  type LogPosition,
  type NodeId,
  type RaftTiming,
} from "@raftkv/core/raft";
import { InvariantChecker, type ObservableNode } from "@raftkv/sim";

/** The fault that corrupts a node's state on purpose, after which states are not compared. */
const STATE_CORRUPTING_FAULT = "flipped-bit";

/**
 * The circumstances of a node's start. Those of a store's first node configure the store's checker.
 */
interface Start {
  /** The faults of the run that have begun. The set grows as the run goes on. */
  readonly begun: ReadonlySet<string>;
  readonly timing: RaftTiming;
  /** The last entry that the node's snapshot covers, if it has a snapshot. */
  readonly start: LogPosition | undefined;
}

/** The committed log that a store had before the run. */
export interface RecordedLog {
  /** The position before the first entry. */
  readonly base: LogPosition;
  readonly entries: readonly Entry[];
}

/** Keeps the nodes of one store, and the one checker of Raft's invariants that they share. */
export class SharedInvariantChecker {
  /**
   * The latest process of each node. A lost disk still counts for what its node has acknowledged.
   */
  #nodes: readonly ObservableNode[] = [];
  readonly #messages = new Map<string, Uint8Array>();
  readonly #recorded: RecordedLog | undefined;
  #checker: InvariantChecker | null = null;

  constructor(recorded?: RecordedLog) {
    this.#recorded = recorded;
  }

  /**
   * Registers a process that starts. Returns the checker, or null for the clone of a running node.
   */
  admit(node: ObservableNode, { begun, timing, start }: Start): InvariantChecker | null {
    const former = this.#nodes.find(({ id }) => id === node.id);
    if (former?.status()) return null;
    this.#nodes = [...this.#nodes.filter((each) => each !== former), node];
    return this.#checker ??= new InvariantChecker(() => this.#nodes, {
      timing,
      start: this.#recorded?.base ?? start,
      committed: this.#recorded?.entries ?? [],
      windows: DEFERRING_FLOW_CONTROL,
      statesMayDiffer: () => begun.has(STATE_CORRUPTING_FAULT),
    });
  }

  /**
   * Returns the same array for all equal messages of a sender. The checker of I44 compares arrays
   * by identity, but sockets copy them.
   */
  intern(from: NodeId, bytes: Uint8Array): Uint8Array {
    const key = `${from} ${crc32(bytes)}`;
    if (!this.#messages.has(key)) this.#messages.set(key, bytes);
    return this.#messages.get(key)!;
  }
}
