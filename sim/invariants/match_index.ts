// I15: A leader's match index for a follower is true. The follower acknowledges only an entry that
// equals the leader's, and that no later leader has replaced. The leader counts only what was
// acknowledged to it in its current term. The checker sees that in heartbeats, whose commit index
// must not exceed what their receiver has acknowledged.
//
// A violation:
// 1. A follower acknowledges entry 9 to A in term 2.
// 2. Another leader replaces that entry on A, and A wins term 4 with its old match index.
// 3. A sends the follower commit index 9, and the follower applies the stale entry.
//
// Exceptions:
// - The two entries are not compared once the leader's disk holds another term. A later leader may
//   have replaced its entries.
// - An entry that a disk has compacted, or does not hold yet, is not compared.

import { invariant } from "@raftkv/core";
import type { AppendAccepted, Envelope, NodeId } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { GlobalLog } from "./global_log.ts";
import type { FollowerResponseTracker } from "./follower_responses.ts";
import type { Rule } from "./rule.ts";

/** Checks acknowledgements, and the commit index in heartbeats (I15). */
export class MatchIndexRule implements Rule {
  readonly #globalLog: GlobalLog;
  readonly #responses: FollowerResponseTracker;
  readonly #node: (id: NodeId) => ObservableNode | undefined;

  constructor(
    globalLog: GlobalLog,
    responses: FollowerResponseTracker,
    node: (id: NodeId) => ObservableNode | undefined,
  ) {
    this.#globalLog = globalLog;
    this.#responses = responses;
    this.#node = node;
  }

  onSent(node: ObservableNode, { to, message }: Envelope): void {
    if (message.type === "append_accepted") this.#onAcknowledgement(node, to, message);
    if (message.type !== "heartbeat_request") return;
    const { commitIndex, term } = message;
    const upTo = this.#responses.of(node.id, term, to)?.upTo ?? 0;
    invariant(
      commitIndex <= upTo,
      "I15 match index: a leader counts only what was acknowledged in its term",
      () => ({ leader: node.id, term, to, told: commitIndex, acknowledged: upTo }),
    );
  }

  #onAcknowledgement(
    { disk, id }: ObservableNode,
    to: NodeId,
    { matchIndex, term }: AppendAccepted,
  ): void {
    const held = disk.termAt(matchIndex);
    invariant(
      held === null || held <= term,
      "I15 match index: what is acknowledged was not replaced by a later leader",
      () => ({ id, leader: to, term, matchIndex, held }),
    );
    if (this.#globalLog.leaders.get(term) !== to) return;
    const leader = this.#node(to)?.disk;
    // A leader that has received a later term may have lost its entries since.
    if (leader === undefined || leader.hardState.term !== term) return;
    const own = leader.termAt(matchIndex);
    invariant(
      held === null || own === null || held === own,
      "I15 match index: a follower acknowledges only what the leader has there",
      () => ({ id, leader: to, term, matchIndex, held, own }),
    );
  }
}
