// I46: A node that receives a Raft message of a later term has entered that term by the end of the
// step (§5.1). A leader thereby steps down, whatever the message is.
//
// A violation:
// 1. A leads term 2, and is cut off while the others elect a leader of term 3.
// 2. The link returns, and a follower rejects an append of A with term 3.
// 3. A ignores that term, and still acts as leader.
//
// Exceptions:
// - A pre-vote request and a granted pre-vote only propose their term (thesis §9.6).
// - A node may ignore a vote request while it leads, may still trust its leader, or may withhold
//   its vote for a lease (thesis §4.2.3, §6.4.1). It must not ignore one that belongs to a
//   leadership transfer.

import { invariant } from "@raftkv/core";
import {
  isReplicaMessage,
  type Message,
  type NodeId,
  type NodeStatus,
  type RaftMessage,
  type Term,
} from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { LeaderContactTracker } from "./leader_contact.ts";
import type { Rule } from "./rule.ts";

/** A message that obliges its receiver to enter a term. */
interface ReceivedTerm {
  readonly term: Term;
  readonly from: NodeId;
  readonly type: Message["type"];
}

/** Checks that a node enters each later term that it receives (I46). */
export class TermAdoptionRule implements Rule {
  readonly #contact: LeaderContactTracker;
  /** The term of each node at the end of its last step. */
  readonly #terms = new Map<NodeId, Term>();
  /**
   * For each node, the message with the highest term that it must enter, among those of its current
   * step.
   */
  readonly #received = new Map<NodeId, ReceivedTerm>();

  constructor(contact: LeaderContactTracker) {
    this.#contact = contact;
  }

  onReceived(node: ObservableNode, from: NodeId, message: Message): void {
    if (isReplicaMessage(message)) return;
    const { term, type } = message;
    const known = this.#received.get(node.id)?.term ?? this.#terms.get(node.id) ?? 0;
    if (term > known && this.#mustEnter(node, message)) {
      this.#received.set(node.id, { term, from, type });
    }
  }

  #mustEnter(node: ObservableNode, message: RaftMessage): boolean {
    switch (message.type) {
      case "pre_vote_request":
        return false;
      case "pre_vote_response":
        return !message.granted;
      case "vote_request":
        return message.transfer || !this.#contact.mayRefuseCandidates(node);
      default:
        return true;
    }
  }

  onCycle({ id }: ObservableNode, { role, term }: NodeStatus): void {
    const received = this.#received.get(id);
    invariant(
      received === undefined || term >= received.term,
      "I46 later terms are entered: whoever hears of a later term is in it at once",
      () => ({ id, role, term, received }),
    );
    this.#received.delete(id);
    this.#terms.set(id, term);
  }

  onCrashed(id: NodeId): void {
    this.#received.delete(id);
    this.#terms.delete(id);
  }
}
