// I48: A node refuses a vote or a pre-vote only with a cause, so that a candidate that can win does
// win. This is the converse of I14 and I40. These are the causes:
//
// - The candidate's log is behind the voter's (§5.4.1).
// - The voter leads, may still trust its leader, or may withhold its vote for a lease (thesis
//   §4.2.3, §6.4.1). That is no cause during a leadership transfer.
// - The request's term is not later than the voter's, so the voter may have voted already.
//
// A violation:
// 1. The leader crashes, and an election timeout passes.
// 2. B asks C for its vote in the next term. Their logs are equal.
// 3. C refuses, and the cluster stays without a leader.
//
// Exceptions:
// - Any refusal is accepted while the voter's disk does not show the end of its log, as during a
//   write. The checker cannot compare the logs then.
// - A node that is a quorum alone may refuse. It can elect itself before it reads the request.

import { invariant } from "@raftkv/core";
import type {
  Envelope,
  LogPosition,
  Message,
  NodeId,
  PersistBatch,
  PreVoteRequest,
  Term,
  VoteRequest,
} from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeInput } from "../observe/observer.ts";
import { isQuorum } from "./configurations.ts";
import type { LeaderContactTracker } from "./leader_contact.ts";
import type { Rule } from "./rule.ts";
import { isAtLeastAsUpToDate } from "./up_to_date_votes.ts";

/** Checks that each refused vote or pre-vote has a cause (I48). */
export class JustifiedVoteRefusalRule implements Rule {
  readonly #contact: LeaderContactTracker;
  /** The nodes that are waiting for their disk to finish a batch. */
  readonly #writing = new Set<NodeId>();
  /**
   * How many refusals each voter has a valid reason to send, by candidate, kind of request and
   * term.
   */
  readonly #justifiedRefusals = new Map<NodeId, Map<string, number>>();

  constructor(contact: LeaderContactTracker) {
    this.#contact = contact;
  }

  onWriting({ id }: ObservableNode, _batch: PersistBatch): void {
    this.#writing.add(id);
  }

  onTold({ id }: ObservableNode, { kind }: NodeInput): void {
    if (kind === "persisted") this.#writing.delete(id);
  }

  onCrashed(id: NodeId): void {
    this.#writing.delete(id);
    this.#justifiedRefusals.delete(id);
  }

  onReceived(node: ObservableNode, from: NodeId, message: Message): void {
    if (message.type !== "vote_request" && message.type !== "pre_vote_request") return;
    const status = node.status();
    if (status === null || this.#mustGrant(node, message)) return;
    const isVote = message.type === "vote_request";
    const shown = isVote ? Math.max(status.term, message.term) : status.term;
    this.#note(node.id, nameOf(from, isVote, shown as Term), 1);
    // A node that is a quorum alone may enter the next term before it reads the message.
    if (isQuorumAlone(node)) this.#note(node.id, nameOf(from, isVote, status.term + 1 as Term), 1);
  }

  onSent({ id }: ObservableNode, { to, message }: Envelope): void {
    if (message.type !== "vote_response" && message.type !== "pre_vote_response") return;
    if (message.granted) return;
    const { term, type } = message;
    const name = nameOf(to, type === "vote_response", term);
    invariant(
      (this.#justifiedRefusals.get(id)?.get(name) ?? 0) > 0,
      "I48 votes are refused with cause: a node that is free to vote must accept a candidate whose log is at least as up to date as its own",
      () => ({ voter: id, candidate: to, type, term }),
    );
    this.#note(id, name, -1);
  }

  /** Whether the voter certainly has no cause to refuse a request. */
  #mustGrant(node: ObservableNode, request: PreVoteRequest | VoteRequest): boolean {
    if (request.term <= node.status()!.term || isQuorumAlone(node)) return false;
    const last = this.#lastOf(node);
    if (last === null || !isAtLeastAsUpToDate(request.last, last)) return false;
    if (request.type === "vote_request" && request.transfer) return true;
    return !this.#contact.mayRefuseCandidates(node);
  }

  /**
   * Returns the position of the last entry of a node's log; null if its disk may differ from its
   * memory.
   */
  #lastOf(node: ObservableNode): LogPosition | null {
    const { disk, id } = node;
    const { lastIndex: index } = disk;
    const term = disk.termAt(index);
    const isDurable = !this.#writing.has(id) && node.status()?.lastIndex === index;
    return isDurable && term !== null ? { index, term } : null;
  }

  #note(voter: NodeId, name: string, change: number): void {
    const caused = this.#justifiedRefusals.get(voter) ?? new Map<string, number>();
    this.#justifiedRefusals.set(voter, caused);
    const count = (caused.get(name) ?? 0) + change;
    if (count === 0) caused.delete(name);
    else caused.set(name, count);
  }
}

/** Whether a node is a quorum by itself in its current configuration. */
function isQuorumAlone({ configuration, id }: ObservableNode): boolean {
  return configuration !== null && isQuorum(configuration, new Set([id]));
}

function nameOf(candidate: NodeId, isVote: boolean, term: Term): string {
  return `${candidate} ${isVote} ${term}`;
}
