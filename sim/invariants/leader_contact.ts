// Records when each node last heard the leader of its term, for I40. A node believes in that leader
// until the shortest election timeout has passed on its own clock, its term is over, the link to
// the leader breaks, or the node restarts (thesis §4.2.3). It may stop believing as soon as it
// may suspect the leader. With lease reads it grants no vote for the whole timeout, whatever happens
// meanwhile.

import type { Message, NodeId, RaftTiming, Term } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeInput } from "../observe/observer.ts";
import type { Rule } from "./rule.ts";

/** The last contact of a node with a leader. */
interface Contact {
  readonly leader: NodeId;
  readonly term: Term;
  /** By the node's own clock. */
  readonly atMs: number;
}

/** A memory that rules share; it demands nothing. */
export class LeaderContact implements Rule {
  readonly #timeoutMs: number;
  readonly #suspicionMs: number;
  readonly #hasLeases: boolean;
  readonly #contacts = new Map<NodeId, Contact>();
  /** Until when each node withholds its vote, by its own clock. */
  readonly #withheldUntilMs = new Map<NodeId, number>();

  /** Begins without contacts. */
  constructor({ electionTimeoutMsMin, leaseDriftMs, suspicionMsMin = Infinity }: RaftTiming) {
    this.#timeoutMs = electionTimeoutMsMin;
    this.#hasLeases = leaseDriftMs !== undefined;
    this.#suspicionMs = Math.min(electionTimeoutMsMin, this.#hasLeases ? Infinity : suspicionMsMin);
  }

  /** Returns the leader of a node's present term in which it must believe; null if there is none. */
  leaderOf(node: ObservableNode): NodeId | null {
    return this.#heardWithin(node, this.#suspicionMs);
  }

  /** Whether a node leads, may believe in a leader or may have promised its vote away. */
  isLoyal(node: ObservableNode): boolean {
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

  /** Whether a node may have promised to grant no vote now, in this run or in the one before. */
  #mayWithholdVote({ clock, id }: ObservableNode): boolean {
    return clock.monotonicMs < (this.#withheldUntilMs.get(id) ?? -Infinity);
  }

  #withholdVote({ clock, id }: ObservableNode): void {
    if (this.#hasLeases) this.#withheldUntilMs.set(id, clock.monotonicMs + this.#timeoutMs);
  }
}
