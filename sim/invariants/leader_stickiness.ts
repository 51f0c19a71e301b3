// I40: A node that must still trust its leader grants no pre-vote and no vote for a later term
// (thesis §4.2.3, §9.6). So no candidate can replace a leader that a quorum hears.
// `leader_contact.ts` says how long the trust lasts.
//
// A violation:
// 1. A leads, and B has just received its heartbeat.
// 2. C cannot hear A, and asks B for its vote in the next term.
// 3. B grants it, and C deposes a healthy leader.
//
// Exceptions:
// - A vote request that belongs to a leadership transfer may be granted, because the leader has
//   chosen that candidate.

import { invariant } from "@raftkv/core";
import type { Envelope, Message, NodeId, Term } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { LeaderContactTracker } from "./leader_contact.ts";
import type { Rule } from "./rule.ts";

/** Checks that a node which hears its leader supports no other candidate (I40). */
export class LeaderStickinessRule implements Rule {
  readonly #contact: LeaderContactTracker;
  /**
   * For each node, the vote requests since its start that leader stickiness allowed it to grant.
   */
  readonly #mayVote = new Map<NodeId, Set<string>>();
  /**
   * For each node, the latest pre-vote requests that leader stickiness allowed it to grant. Only
   * requests that arrived at the same instant are kept together.
   */
  readonly #mayPreVote = new Map<NodeId, { readonly asked: string; readonly atMs: number }[]>();

  constructor(contact: LeaderContactTracker) {
    this.#contact = contact;
  }

  onReceived(node: ObservableNode, from: NodeId, message: Message): void {
    if (message.type !== "vote_request" && message.type !== "pre_vote_request") return;
    const isLater = message.term > (node.status()?.term ?? 0);
    const isHandOver = message.type === "vote_request" && message.transfer;
    if (isLater && !isHandOver && this.#contact.leaderOf(node) !== null) return;
    const asked = nameOf(from, message.term);
    if (message.type === "vote_request") {
      const free = this.#mayVote.get(node.id) ?? new Set();
      this.#mayVote.set(node.id, free.add(asked));
      return;
    }
    const atMs = node.clock.monotonicMs;
    const earlier = this.#mayPreVote.get(node.id) ?? [];
    this.#mayPreVote.set(node.id, [...earlier.filter((each) => each.atMs === atMs), {
      asked,
      atMs,
    }]);
  }

  onCrashed(id: NodeId): void {
    this.#mayVote.delete(id);
    this.#mayPreVote.delete(id);
  }

  onSent(node: ObservableNode, { to, message }: Envelope): void {
    if (message.type === "vote_response" && message.granted) {
      invariant(
        this.#mayVote.get(node.id)?.has(nameOf(to, message.term)) === true,
        "I40 no leader is deposed without cause: who hears a leader votes for no other",
        () => ({ voter: node.id, candidate: to, term: message.term }),
      );
    }
    if (message.type === "pre_vote_response" && message.granted) {
      // A pre-vote does not wait for the disk, so it leaves at the time of its request.
      const asked = nameOf(to, message.term);
      const isFree = this.#mayPreVote.get(node.id)?.some((each) => {
        return each.asked === asked && each.atMs === node.clock.monotonicMs;
      });
      invariant(
        isFree === true,
        "I40 no leader is deposed without cause: who hears a leader encourages no other",
        () => ({ voter: node.id, candidate: to, term: message.term }),
      );
    }
  }
}

function nameOf(candidate: NodeId, term: Term): string {
  return `${candidate}/${term}`;
}
