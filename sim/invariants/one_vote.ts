// I2: A node votes for one candidate in a term, even across crashes. The vote is durable before the
// node sends it (§5.2). A node that campaigns or leads has voted for itself.
//
// A violation:
// 1. B grants A its vote in term 3, before the sync ends.
// 2. B loses power, and restarts without the vote.
// 3. B grants C its vote in term 3.
//
// Exceptions:
// - A disk that already holds a later term need not hold the vote. Its node can never vote in the
//   earlier term again.

import { invariant } from "@raftkv/core";
import type { Envelope, HardState, NodeId, PersistBatch, Term } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeStatusChange, Rule } from "./rule.ts";

/** Checks that each node casts one durable vote in a term (I2). */
export class OneVotePerTermRule implements Rule {
  readonly #kept = new Map<NodeId, HardState>();
  /** The candidate that each node has voted for, by voter and term. */
  readonly #given = new Map<string, NodeId>();

  /** Checks the vote that a node has stored. */
  onPersisted({ id }: ObservableNode, { hardState: next }: PersistBatch): void {
    if (next === null) return;
    const known = this.#kept.get(id);
    const isKept = known === undefined || known.term !== next.term ||
      known.votedFor === null || known.votedFor === next.votedFor;
    invariant(isKept, "I2 one durable vote: a durable vote never changes within its term", () => ({
      id,
      known,
      next,
    }));
    this.#kept.set(id, next);
  }

  /** Checks the vote that a message grants. */
  onSent(node: ObservableNode, { to, message }: Envelope): void {
    // A candidate has voted for itself.
    if (message.type === "vote_request") this.#onVote(node, message.term, node.id);
    if (message.type === "vote_response" && message.granted) this.#onVote(node, message.term, to);
  }

  onElected({ node, now: { status } }: NodeStatusChange): void {
    this.#onVote(node, status.term, node.id);
  }

  #onVote({ id, disk }: ObservableNode, term: Term, candidate: NodeId): void {
    const known = this.#given.get(`${id}/${term}`) ?? candidate;
    invariant(
      known === candidate,
      "I2 one durable vote: one vote per term, across restarts",
      () => ({
        voter: id,
        term,
        votes: [known, candidate],
      }),
    );
    this.#given.set(`${id}/${term}`, candidate);
    const { hardState } = disk;
    invariant(
      hardState.term > term || hardState.votedFor === candidate,
      "I2 one durable vote: a vote is durable before it is given",
      () => ({ voter: id, term, candidate, disk: hardState }),
    );
  }
}
