// Records when each node last heard from the leader of its term (thesis §4.2.3). It checks nothing
// itself: the checkers of I40, I46 and I48 read it. All times are by the node's own clock.
//
// - A node must trust its leader until it may suspect it. That is after `suspicionMsMin` of
//   silence, or after the shortest election timeout if that is shorter or lease reads are on.
// - A node may trust its leader for the whole of the shortest election timeout.
// - Both end early when the term ends, the link to the leader breaks, the leader asks for a
//   pre-vote for a later term, or the node restarts.
// - With lease reads, a node may also withhold its vote for that timeout after each heartbeat and
//   after its start, whatever happens meanwhile.

import type { Message, NodeId, RaftTiming, Term } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeInput } from "../observe/observer.ts";
import type { Rule } from "./rule.ts";

/** The last contact of a node with a leader. */
interface LastLeaderContact {
  readonly leader: NodeId;
  readonly term: Term;
  /** The time of the contact, by the node's own clock. */
  readonly atMs: number;
}

/** The last contact of each node with its leader. */
export class LeaderContactTracker implements Rule {
  readonly #timeoutMs: number;
  readonly #suspicionMs: number;
  readonly #hasLeases: boolean;
  readonly #contacts = new Map<NodeId, LastLeaderContact>();
  /** With lease reads, the time until which each node may refuse all votes, by its own clock. */
  readonly #withheldUntilMs = new Map<NodeId, number>();

  constructor({ electionTimeoutMsMin, leaseDriftMs, suspicionMsMin = Infinity }: RaftTiming) {
    this.#timeoutMs = electionTimeoutMsMin;
    this.#hasLeases = leaseDriftMs !== undefined;
    this.#suspicionMs = Math.min(electionTimeoutMsMin, this.#hasLeases ? Infinity : suspicionMsMin);
  }

  /**
   * Returns the leader from which `node` has heard so recently that it must not support another
   * candidate, except in a leadership transfer; null if there is none.
   */
  leaderOf(node: ObservableNode): NodeId | null {
    return this.#heardWithin(node, this.#suspicionMs);
  }

  /**
   * Whether a node may refuse to support another candidate: it leads, has heard from a leader
   * within the shortest election timeout, or may have to protect a leader's lease.
   */
  mayRefuseCandidates(node: ObservableNode): boolean {
    return node.status()?.role === "leader" || this.#heardWithin(node, this.#timeoutMs) !== null ||
      this.#mayWithholdVote(node);
  }

  #heardWithin(node: ObservableNode, silenceMs: number): NodeId | null {
    const contact = this.#contacts.get(node.id);
    if (contact === undefined || contact.term !== node.status()?.term) return null;
    return node.clock.monotonicMs - contact.atMs < silenceMs ? contact.leader : null;
  }

  onStarted(node: ObservableNode): void {
    this.#withholdVote(node);
  }

  onReceived(node: ObservableNode, from: NodeId, message: Message): void {
    switch (message.type) {
      case "append_request":
      case "heartbeat_request":
      case "snapshot_request": {
        const { term } = message;
        if (term < (node.status()?.term ?? 0)) return;
        this.#contacts.set(node.id, { leader: from, term, atMs: node.clock.monotonicMs });
        if (message.type === "heartbeat_request") this.#withholdVote(node);
        break;
      }
      case "pre_vote_request": {
        const contact = this.#contacts.get(node.id);
        if (contact?.leader === from && message.term > contact.term) this.#contacts.delete(node.id);
        break;
      }
      default:
    }
  }

  onTold({ id }: ObservableNode, input: NodeInput): void {
    if (input.kind !== "peer_down") return;
    if (this.#contacts.get(id)?.leader === input.peer) this.#contacts.delete(id);
  }

  onCrashed(id: NodeId): void {
    this.#contacts.delete(id);
  }

  /**
   * Whether a node may refuse all votes now to protect a leader's lease, perhaps one that it
   * supported before its restart.
   */
  #mayWithholdVote({ clock, id }: ObservableNode): boolean {
    return clock.monotonicMs < (this.#withheldUntilMs.get(id) ?? -Infinity);
  }

  #withholdVote({ clock, id }: ObservableNode): void {
    if (this.#hasLeases) this.#withheldUntilMs.set(id, clock.monotonicMs + this.#timeoutMs);
  }
}
