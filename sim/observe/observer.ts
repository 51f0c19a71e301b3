// Observers of a simulated cluster. They are called for every event of its nodes, at the moment at
// which it happens, and throw if it breaks a rule.

import type { Entry, Envelope, NodeId, PersistBatch, SnapshotMeta } from "@raftkv/core/raft";
import type { Input, Reply } from "@raftkv/core/replica";
import type { ObservableNode } from "./observable_node.ts";

/** Inputs of a node that are no messages. */
export type NodeInput = Exclude<Input, { readonly kind: "message" }>;

/** Events of nodes. */
export interface NodeObserver {
  /** A node has taken a step; nothing of what follows from it has left yet. */
  onStepped(node: ObservableNode): void;
  /** A node sends a message. */
  onSent(node: ObservableNode, envelope: Envelope): void;
  /** A message leaves for the network, in this form. */
  onPosted(node: ObservableNode, to: NodeId, bytes: Uint8Array): void;
  /** Messages that had to wait for a batch leave next, all together. */
  onReleased(node: ObservableNode, envelopes: readonly Envelope[]): void;
  /** A link hands bytes to a node that runs, under the name of a peer. */
  onDelivered(node: ObservableNode, from: NodeId, bytes: Uint8Array): void;
  /** A node takes a message in, next. */
  onReceived(node: ObservableNode, from: NodeId, message: Envelope["message"]): void;
  /** A node takes anything else in, next. */
  onTold(node: ObservableNode, input: NodeInput): void;
  /** A node gives its disk a batch. */
  onWriting(node: ObservableNode, batch: PersistBatch): void;
  /** A batch goes to a node's disk: called before it is there. */
  onPersisting(node: ObservableNode, batch: PersistBatch): void;
  /** A batch has reached a node's disk. */
  onPersisted(node: ObservableNode, batch: PersistBatch): void;
  /** A node has saved its state. */
  onSnapshot(node: ObservableNode, meta: SnapshotMeta): void;
  /** A leader's snapshot took the place of a node's log. */
  onInstalled(node: ObservableNode, meta: SnapshotMeta): void;
  /** A node's state machine applies an entry. */
  onApplied(id: NodeId, entry: Entry): void;
  /** A node's state machine has applied an entry, with this result. */
  onCarriedOut(id: NodeId, entry: Entry, result: unknown): void;
  /** A node was stopped: what it had only in memory may go back. */
  onCrashed(id: NodeId): void;
  /** A node has read its disk and begins to run. */
  onStarted(node: ObservableNode): void;
}

/** Events around nodes. */
export interface EnvironmentObserver {
  /** Something happened to a node's files. */
  onDiskEvent(id: NodeId, event: DiskEvent): void;
  /** A link dropped a frame that was not as it was sent. */
  onFrameDropped(from: NodeId, to: NodeId): void;
  /** A node ends a client's request. */
  onReplied?(node: ObservableNode, reply: Reply<unknown>): void;
}

/**
 * An observer of all events; it may implement some of them. It changes nothing and draws no random
 * numbers.
 */
export interface SimulationObserver extends NodeObserver, EnvironmentObserver {}

/**
 * Events of a node's files: bytes that a crash left half written were cut off; a call that found no
 * room found some later.
 */
export type DiskEvent = "torn_tail_cut" | "room_again";

/** Calls several observers, in order. */
export class SimulationObservers implements SimulationObserver {
  readonly #all: Partial<SimulationObserver>[];

  /** Begins with these. */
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
