// I17: A leader has the votes of a quorum of the voters, given to it in its term. The votes of
// learners and of removed members do not count (thesis §4.2).
//
// A violation:
// 1. A, B and C are voters, and D is a learner.
// 2. A campaigns, and only D grants its vote.
// 3. A counts two votes, and becomes leader.

import { invariant } from "@raftkv/core";
import type { Envelope, NodeId, Term } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import { isQuorum } from "./configurations.ts";
import type { NodeStatusChange, Rule } from "./rule.ts";

/** Checks that a quorum of the voters has elected each leader (I17). */
export class ElectedByQuorumRule implements Rule {
  /** The nodes that have granted their vote, by term and then by candidate. */
  readonly #given = new Map<Term, Map<NodeId, Set<NodeId>>>();

  onSent({ id }: ObservableNode, { to, message }: Envelope): void {
    if (message.type !== "vote_response" || !message.granted) return;
    const candidates = this.#given.get(message.term) ?? new Map<NodeId, Set<NodeId>>();
    this.#given.set(message.term, candidates);
    const voters = candidates.get(to) ?? new Set<NodeId>();
    candidates.set(to, voters.add(id));
  }

  onElected({ now, before }: NodeStatusChange): void {
    const { id, term } = now.status;
    const given = this.#given.get(term)?.get(id) ?? [];
    const { configuration } = before ?? now;
    invariant(
      isQuorum(configuration, new Set([...given, id])),
      "I17 only voters count: a leader has the votes of a quorum of the voters",
      () => ({ id, term, given: [...given], inForce: configuration }),
    );
  }
}
