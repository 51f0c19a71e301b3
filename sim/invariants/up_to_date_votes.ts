// I14: A node votes only for a candidate whose log is at least as up to date as its own (§5.4.1).
//
// A violation:
// 1. The log of B ends with entry 5 of term 2, and that of C with entry 4 of term 2.
// 2. C asks B for its vote in term 3.
// 3. B grants it, so C can win without entry 5.
//
// Exceptions:
// - If a snapshot replaces the voter's log while the vote waits for the disk, the log from before
//   counts. The voter decided by that log.
// - A vote is not checked if the voter's log already ends in the vote's term. Those entries came
//   from the winner of that election.
// - A vote is not checked if the checker cannot see the end of the voter's log, or if the candidate
//   has since sent a request in another term.

import { invariant } from "@raftkv/core";
import type {
  Envelope,
  LogPosition,
  Message,
  NodeId,
  SnapshotMeta,
  VoteRequest,
} from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeInput } from "../observe/observer.ts";
import type { Rule } from "./rule.ts";

/** A vote request, and the voter's log when it arrived. */
interface ReceivedVoteRequest {
  readonly request: VoteRequest;
  /**
   * The last entry of the voter's durable log when the request arrived; null if it is not known.
   */
  readonly own: LogPosition | null;
  /**
   * Whether a snapshot has replaced the voter's log on disk, either since the request arrived, or
   * earlier but unknown to the voter at that time.
   */
  isReplaced: boolean;
}

/** Checks that no vote goes to a candidate whose log is behind (I14). */
export class UpToDateVoteRule implements Rule {
  /** The last request of each candidate to each voter, by voter. */
  readonly #requests = new Map<NodeId, Map<NodeId, ReceivedVoteRequest>>();
  /** The nodes that have not learned yet that a snapshot has replaced the log on their disk. */
  readonly #unaware = new Set<NodeId>();

  onReceived(node: ObservableNode, from: NodeId, message: Message): void {
    if (message.type !== "vote_request") return;
    const isReplaced = this.#unaware.has(node.id);
    const own = isReplaced ? null : lastDurablePosition(node);
    const requests = this.#requests.get(node.id) ?? new Map<NodeId, ReceivedVoteRequest>();
    this.#requests.set(node.id, requests.set(from, { request: message, own, isReplaced }));
  }

  onInstalled({ id }: ObservableNode, _meta: SnapshotMeta): void {
    this.#unaware.add(id);
    for (const received of this.#requests.get(id)?.values() ?? []) received.isReplaced = true;
  }

  onTold({ id }: ObservableNode, { kind }: NodeInput): void {
    if (kind === "installed") this.#unaware.delete(id);
  }

  onCrashed(id: NodeId): void {
    this.#unaware.delete(id);
  }

  onSent(node: ObservableNode, { to, message }: Envelope): void {
    if (message.type !== "vote_response" || !message.granted) return;
    const { id } = node;
    const received = this.#requests.get(id)?.get(to);
    if (received?.request.term !== message.term) return;
    const { request } = received;
    // The vote may have waited for the disk, which installed a snapshot first.
    const own = received.isReplaced ? received.own : lastDurablePosition(node);
    // Entries of this term came from the winner of this election.
    if (own === null || own.term >= message.term) return;
    invariant(
      isAtLeastAsUpToDate(request.last, own),
      "I14 votes for what is up to date: no vote goes to a log behind the voter's",
      () => ({ voter: id, own, candidate: to, last: request.last, term: message.term }),
    );
  }
}

/** Returns the end of a node's durable log; null if it is not known. */
function lastDurablePosition({ disk }: ObservableNode): LogPosition | null {
  const term = disk.termAt(disk.lastIndex);
  return term === null ? null : { index: disk.lastIndex, term };
}

/** Whether a log that ends at `a` is at least as up to date as one that ends at `b` (§5.4.1). */
export function isAtLeastAsUpToDate(a: LogPosition, b: LogPosition): boolean {
  return a.term > b.term || (a.term === b.term && a.index >= b.index);
}
