// I49: Candidates do not split the vote without need.
//
// - A pre-candidate that grants a pre-vote to a voter with a smaller id gives up its own campaign.
// - When the link to a member comes up, a candidate repeats its vote request unless that member has
//   responded. The first request may have been lost.
//
// A violation:
// 1. A and B time out together, and ask each other for pre-votes.
// 2. B grants the request of A, but remains a pre-candidate.
// 3. Both become candidates of the same term, and each votes for itself.
//
// Exceptions:
// - A pre-candidate whose link breaks in the same step may go on, because that can start a new
//   campaign.
// - A candidate need not repeat its request before its own vote is durable, or while its disk
//   writes a batch.

import { invariant } from "@raftkv/core";
import type { Envelope, Message, NodeId, NodeStatus, PersistBatch, Term } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeInput } from "../observe/observer.ts";
import { hasVote } from "./configurations.ts";
import type { Rule } from "./rule.ts";

/** The state of a node's current or next campaign. */
interface Campaign {
  term: Term;
  /** The peers that have responded to the node's vote request in `term`. */
  readonly answered: Set<NodeId>;
  /**
   * The members to which the candidate must send its vote request again, because their link has
   * come up. The value is whether the request must be sent by the next step.
   */
  readonly owed: Map<NodeId, boolean>;
  /**
   * The voters with a smaller id that have asked this pre-candidate for a pre-vote in the current
   * step.
   */
  readonly rivals: Set<NodeId>;
  /**
   * The `rivals` of the last step, if the node is still a pre-candidate. It must not grant them a
   * pre-vote, since granting one would have ended its own campaign.
   */
  refused: readonly NodeId[];
  /** Whether the node is waiting for a disk write to finish. */
  isWriting: boolean;
}

/** Checks that pre-candidates give way, and that candidates repeat lost requests (I49). */
export class NoNeedlessSplitVoteRule implements Rule {
  readonly #campaigns = new Map<NodeId, Campaign>();

  onStarted({ id }: ObservableNode): void {
    this.#campaigns.set(id, {
      term: 0 as Term,
      answered: new Set(),
      owed: new Map(),
      rivals: new Set(),
      refused: [],
      isWriting: false,
    });
  }

  onReceived(node: ObservableNode, from: NodeId, message: Message): void {
    const campaign = this.#campaigns.get(node.id);
    if (campaign === undefined) return;
    if (message.type === "vote_response" && message.term === campaign.term) {
      campaign.answered.add(from);
    } else if (message.type === "pre_vote_request" && mustYieldToPeer(node, from)) {
      campaign.rivals.add(from);
    }
  }

  onTold(node: ObservableNode, input: NodeInput): void {
    const campaign = this.#campaigns.get(node.id);
    if (campaign === undefined) return;
    const { kind } = input;
    if (kind === "persisted") campaign.isWriting = false;
    // A node whose link broke may campaign again in the same step.
    else if (kind === "peer_down") campaign.rivals.clear();
    else if (kind === "peer_up") this.#onPeerUp(node, campaign, input.peer);
  }

  #onPeerUp(node: ObservableNode, { answered, owed, term }: Campaign, peer: NodeId): void {
    const status = node.status();
    if (status?.role !== "candidate" || status.term !== term || answered.has(peer)) return;
    if (node.configuration?.members.some(({ id }) => id === peer)) owed.set(peer, false);
  }

  onWriting({ id }: ObservableNode, _batch: PersistBatch): void {
    const campaign = this.#campaigns.get(id);
    if (campaign !== undefined) campaign.isWriting = true;
  }

  onCycle({ disk, id }: ObservableNode, { role, term }: NodeStatus): void {
    const campaign = this.#campaigns.get(id);
    if (campaign === undefined) return;
    campaign.refused = role === "pre_candidate" ? [...campaign.rivals] : [];
    campaign.rivals.clear();
    if (term > campaign.term) campaign.answered.clear();
    if (term > campaign.term || role !== "candidate") campaign.owed.clear();
    campaign.term = term;
    const isVoteKept = disk.hardState.term === term && !campaign.isWriting;
    for (const [peer, isDue] of campaign.owed) {
      invariant(
        !isDue,
        "I49 votes are not split without need: a candidate asks again whose link has come up",
        () => ({ id, term, peer }),
      );
      campaign.owed.set(peer, isVoteKept);
    }
  }

  onSent({ id }: ObservableNode, { to, message }: Envelope): void {
    const campaign = this.#campaigns.get(id);
    if (campaign === undefined) return;
    if (message.type === "vote_request") campaign.owed.delete(to);
    if (message.type !== "pre_vote_response" || !message.granted) return;
    invariant(
      !campaign.refused.includes(to),
      "I49 votes are not split without need: of two who ask each other, one steps back",
      () => ({ id, rival: to, term: message.term }),
    );
  }

  onCrashed(id: NodeId): void {
    this.#campaigns.delete(id);
  }
}

/** Whether a node is a pre-candidate, and the peer is a voter with a smaller id. */
function mustYieldToPeer(node: ObservableNode, peer: NodeId): boolean {
  const { configuration, id } = node;
  return peer < id && configuration !== null && hasVote(configuration, peer) &&
    node.status()?.role === "pre_candidate";
}
