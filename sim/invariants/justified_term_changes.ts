// I40: A node's term rises only for one of these causes (§5.1; thesis §3.10, §9.6):
//
// - It receives a message or a snapshot of that term or a later one. A pre-vote request or a
//   granted pre-vote is no cause. Neither is a vote request while the node must trust its leader
//   (`leader_contact.ts`), unless the request belongs to a leadership transfer.
// - It campaigns with the pre-votes of a quorum for exactly that term.
// - It campaigns because its leader has asked it to.
//
// A violation:
// 1. A follower is cut off, and its election timer expires.
// 2. It raises its term, although no node has granted it a pre-vote.
// 3. It reconnects, and its term deposes a healthy leader.

import { invariant } from "@raftkv/core";
import {
  type Configuration,
  isReplicaMessage,
  type Message,
  type NodeId,
  type RaftMessage,
  type Term,
} from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import { isQuorum } from "./configurations.ts";
import type { LeaderContactTracker } from "./leader_contact.ts";
import type { NodeStatusChange, Rule } from "./rule.ts";

/** What a node has received since its start that allows it to raise its term. */
interface TermChangeCauses {
  /** The highest term that the node may enter without campaigning. */
  term: Term;
  /**
   * The highest term for which a leader has asked the node to campaign: one more than the term of
   * its `timeout_now`. Until then, the term in which the node started.
   */
  transferTerm: Term;
  /** The peers that have granted the node a pre-vote, by term. */
  readonly encouragedBy: Map<Term, Set<NodeId>>;
}

/** Checks that each rise of a term has a cause (I40). */
export class JustifiedTermChangeRule implements Rule {
  readonly #contact: LeaderContactTracker;
  readonly #received = new Map<NodeId, TermChangeCauses>();

  constructor(contact: LeaderContactTracker) {
    this.#contact = contact;
  }

  onStarted(node: ObservableNode): void {
    const term = node.status()?.term ?? 0 as Term;
    this.#received.set(node.id, { term, transferTerm: term, encouragedBy: new Map() });
  }

  onCrashed(id: NodeId): void {
    this.#received.delete(id);
  }

  onReceived(node: ObservableNode, from: NodeId, message: Message): void {
    const received = this.#received.get(node.id);
    if (received === undefined) return;
    if (message.type === "snapshot_supply") {
      received.term = laterTerm(received.term, message.chunk.meta.last.term);
    }
    if (isReplicaMessage(message)) return;
    const { term } = message;
    if (message.type === "timeout_now") {
      received.transferTerm = laterTerm(received.transferTerm, term + 1 as Term);
    }
    if (message.type === "pre_vote_response" && message.granted) {
      const voters = received.encouragedBy.get(term) ?? new Set();
      received.encouragedBy.set(term, voters.add(from));
    } else if (this.#mayEnterTermOf(node, message)) received.term = laterTerm(received.term, term);
  }

  /** Whether receiving `message` allows the node to enter the message's term. */
  #mayEnterTermOf(node: ObservableNode, message: RaftMessage): boolean {
    if (message.type === "pre_vote_request") return false;
    if (message.type !== "vote_request" || message.transfer) return true;
    return this.#contact.leaderOf(node) === null;
  }

  onStepped({ node, now, before }: NodeStatusChange): void {
    const { term } = now.status;
    const received = this.#received.get(node.id);
    if (received === undefined || term <= received.term) return;
    const encouragedBy = new Set([node.id, ...received.encouragedBy.get(term) ?? []]);
    const hasQuorum = (configuration: Configuration | undefined) => {
      return configuration !== undefined && isQuorum(configuration, encouragedBy);
    };
    invariant(
      term === received.transferTerm || hasQuorum(before?.configuration) ||
        hasQuorum(now.configuration),
      "I40 no leader is deposed without cause: who campaigns has a quorum's pre-votes, or was asked to",
      () => ({ id: node.id, term, encouragedBy: [...encouragedBy], received: received.term }),
    );
    received.term = term;
    for (const asked of received.encouragedBy.keys()) {
      if (asked <= term) received.encouragedBy.delete(asked);
    }
  }
}

function laterTerm(a: Term, b: Term): Term {
  return a > b ? a : b;
}
