// Records how each follower has responded to the leader of its term. It checks nothing itself:
// `match_index.ts` and `caught_up_voters.ts` read it.

import type { LogIndex, Message, NodeId, Term } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeInput } from "../observe/observer.ts";
import type { Rule } from "./rule.ts";

/** A summary of the responses that a leader has received from one follower in one term. */
interface FollowerResponseSummary {
  /**
   * When the leader last got a response from the follower, or learned that a part of a long message
   * had arrived, by the leader's clock.
   */
  atMs: number;
  /** Whether the follower has accepted an append in this term. */
  hasAccepted: boolean;
  /** The highest index that the follower has acknowledged, as an entry or in a snapshot. */
  upTo: LogIndex;
}

/** The responses that each leader has received in its term. */
export class FollowerResponseTracker implements Rule {
  readonly #terms = new Map<
    NodeId,
    { term: Term; readonly by: Map<NodeId, FollowerResponseSummary> }
  >();

  /**
   * Returns the responses that `leader` has received from `follower` in `term`; null if there are
   * none.
   */
  of(leader: NodeId, term: Term, follower: NodeId): FollowerResponseSummary | null {
    const known = this.#terms.get(leader);
    return known?.term === term ? known.by.get(follower) ?? null : null;
  }

  onReceived(node: ObservableNode, from: NodeId, message: Message): void {
    switch (message.type) {
      case "append_accepted":
      case "append_rejected":
      case "heartbeat_response":
      case "snapshot_response": {
        const responses = this.#responsesOf(node, from, message.term);
        if (responses === null) return;
        responses.atMs = node.clock.monotonicMs;
        if (message.type === "append_accepted") responses.hasAccepted = true;
        const upTo = acknowledgedIndex(message);
        if (upTo > responses.upTo) responses.upTo = upTo;
        break;
      }
      default:
    }
  }

  onTold({ id, clock }: ObservableNode, input: NodeInput): void {
    if (input.kind !== "part_arrived") return;
    const responses = this.#terms.get(id)?.by.get(input.peer);
    if (responses !== undefined) responses.atMs = clock.monotonicMs;
  }

  onCrashed(id: NodeId): void {
    this.#terms.delete(id);
  }

  #responsesOf(node: ObservableNode, from: NodeId, term: Term): FollowerResponseSummary | null {
    let known = this.#terms.get(node.id);
    if (known?.term !== term) {
      // Only a node that leads this term gets a record. Responses may arrive after it has moved on.
      const status = node.status();
      if (status?.term !== term || status.role !== "leader") return null;
      this.#terms.set(node.id, known = { term, by: new Map() });
    }
    let responses = known.by.get(from);
    if (responses === undefined) {
      responses = { atMs: -Infinity, hasAccepted: false, upTo: 0 as LogIndex };
      known.by.set(from, responses);
    }
    return responses;
  }
}

function acknowledgedIndex(message: Message): LogIndex {
  if (message.type === "append_accepted") return message.matchIndex;
  const isInstalled = message.type === "snapshot_response" && message.installed;
  return isInstalled ? message.index : 0 as LogIndex;
}
