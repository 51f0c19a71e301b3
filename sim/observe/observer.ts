// The hooks through which invariant checks and coverage counters watch a simulated cluster. Nodes
// call the hooks synchronously, at the moment of each event. An observer that checks a rule throws
// when an event breaks it.

import type { Entry, Envelope, NodeId, PersistBatch, SnapshotMeta } from "@raftkv/core/raft";
import type { Input, Reply } from "@raftkv/core/replica";
import type { ObservableNode } from "./observable_node.ts";

/** An input of a node other than a message, such as a tick or a client's request. */
export type NodeInput = Exclude<Input, { readonly kind: "message" }>;

/** The hooks for the events of a node. A batch is one write of term, vote and log entries. */
export interface NodeObserver {
  /** Called after a step of a node, before the messages of that step leave. */
  onStepped(node: ObservableNode): void;
  /** Called when a node sends a message. */
  onSent(node: ObservableNode, envelope: Envelope): void;
  /** Called when the encoded bytes of a message enter the network. */
  onPosted(node: ObservableNode, to: NodeId, bytes: Uint8Array): void;
  /** Called before a node sends the messages that it held back until a batch was durable. */
  onReleased(node: ObservableNode, envelopes: readonly Envelope[]): void;
  /**
   * Called when a running node gets bytes that claim to come from `from`, before it decodes them.
   */
  onDelivered(node: ObservableNode, from: NodeId, bytes: Uint8Array): void;
  /** Called before a node handles a message. */
  onReceived(node: ObservableNode, from: NodeId, message: Envelope["message"]): void;
  /** Called before a node handles an input that is not a message. */
  onTold(node: ObservableNode, input: NodeInput): void;
  /** Called when a node gives its disk a batch to write. */
  onWriting(node: ObservableNode, batch: PersistBatch): void;
  /** Called when a batch becomes durable, before `node.disk` includes it. */
  onPersisting(node: ObservableNode, batch: PersistBatch): void;
  /** Called once `node.disk` includes a durable batch. */
  onPersisted(node: ObservableNode, batch: PersistBatch): void;
  /** Called when a node has saved a snapshot. */
  onSnapshot(node: ObservableNode, meta: SnapshotMeta): void;
  /** Called when a received snapshot has replaced a node's log. */
  onInstalled(node: ObservableNode, meta: SnapshotMeta): void;
  /** Called before a node's state machine applies an entry. */
  onApplied(id: NodeId, entry: Entry): void;
  /** Called after a node's state machine has applied an entry, with the result. */
  onCarriedOut(id: NodeId, entry: Entry, result: unknown): void;
  /** Called when a node has stopped, and has lost what it held only in memory. */
  onCrashed(id: NodeId): void;
  /** Called when a node has read its disk, and begins to run. */
  onStarted(node: ObservableNode): void;
}

/** The hooks for the events of disks, links and clients. */
export interface EnvironmentObserver {
  /** Called when a node's storage has recovered from a torn write or a full disk. */
  onDiskEvent(id: NodeId, event: DiskEvent): void;
  /** Called when a link drops a corrupt frame. */
  onFrameDropped(from: NodeId, to: NodeId): void;
  /** Called when a node replies to a client's request. */
  onReplied?(node: ObservableNode, reply: Reply<unknown>): void;
}

/**
 * All hooks. An observer may implement only some of them. It must not change the simulation or draw
 * random numbers, so that adding an observer never changes a run.
 */
export interface SimulationObserver extends NodeObserver, EnvironmentObserver {}

/**
 * An event of a node's files. With `torn_tail_cut`, a start has cut off a half-written batch. With
 * `room_again`, a write that found the disk full has succeeded later.
 */
export type DiskEvent = "torn_tail_cut" | "room_again";

/**
 * An observer that passes each event on to a list of observers, in the order in which they were
 * added.
 */
export class SimulationObservers implements SimulationObserver {
  readonly #all: Partial<SimulationObserver>[];

  /** Creates a list that begins with these observers. */
  constructor(witnesses: readonly Partial<SimulationObserver>[]) {
    this.#all = [...witnesses];
  }

  /** Adds an observer. */
  add(witness: Partial<SimulationObserver>): void {
    this.#all.push(witness);
  }

  onStepped(node: ObservableNode): void {
    for (const each of this.#all) each.onStepped?.(node);
  }

  onSent(node: ObservableNode, envelope: Envelope): void {
    for (const each of this.#all) each.onSent?.(node, envelope);
  }

  onPosted(node: ObservableNode, to: NodeId, bytes: Uint8Array): void {
    for (const each of this.#all) each.onPosted?.(node, to, bytes);
  }

  onReleased(node: ObservableNode, envelopes: readonly Envelope[]): void {
    for (const each of this.#all) each.onReleased?.(node, envelopes);
  }

  onDelivered(node: ObservableNode, from: NodeId, bytes: Uint8Array): void {
    for (const each of this.#all) each.onDelivered?.(node, from, bytes);
  }

  onReceived(node: ObservableNode, from: NodeId, message: Envelope["message"]): void {
    for (const each of this.#all) each.onReceived?.(node, from, message);
  }

  onTold(node: ObservableNode, input: NodeInput): void {
    for (const each of this.#all) each.onTold?.(node, input);
  }

  onWriting(node: ObservableNode, batch: PersistBatch): void {
    for (const each of this.#all) each.onWriting?.(node, batch);
  }

  onPersisting(node: ObservableNode, batch: PersistBatch): void {
    for (const each of this.#all) each.onPersisting?.(node, batch);
  }

  onPersisted(node: ObservableNode, batch: PersistBatch): void {
    for (const each of this.#all) each.onPersisted?.(node, batch);
  }

  onSnapshot(node: ObservableNode, meta: SnapshotMeta): void {
    for (const each of this.#all) each.onSnapshot?.(node, meta);
  }

  onInstalled(node: ObservableNode, meta: SnapshotMeta): void {
    for (const each of this.#all) each.onInstalled?.(node, meta);
  }

  onApplied(id: NodeId, entry: Entry): void {
    for (const each of this.#all) each.onApplied?.(id, entry);
  }

  onCarriedOut(id: NodeId, entry: Entry, result: unknown): void {
    for (const each of this.#all) each.onCarriedOut?.(id, entry, result);
  }

  onCrashed(id: NodeId): void {
    for (const each of this.#all) each.onCrashed?.(id);
  }

  onStarted(node: ObservableNode): void {
    for (const each of this.#all) each.onStarted?.(node);
  }

  onReplied(node: ObservableNode, reply: Reply<unknown>): void {
    for (const each of this.#all) each.onReplied?.(node, reply);
  }

  onDiskEvent(id: NodeId, event: DiskEvent): void {
    for (const each of this.#all) each.onDiskEvent?.(id, event);
  }

  onFrameDropped(from: NodeId, to: NodeId): void {
    for (const each of this.#all) each.onFrameDropped?.(from, to);
  }
}
