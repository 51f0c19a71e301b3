// I15: A follower never takes back what it has acknowledged to the leader of its term. It accepts
// an append that follows an acknowledged entry. The hint in a rejection never points before the
// last acknowledged entry.
//
// A violation:
// 1. A follower acknowledges entry 10.
// 2. It restarts, and rejects the next append with a hint at entry 8.
// 3. The leader never goes back before entry 10, so it repeats that append for ever.
//
// Exceptions:
// - A rejection may report a corrupt disk. The leader then sends the lost entries again.
// - A disk that was rolled back to an older copy lacks acknowledged entries through no fault of its
//   node.
// - The node may have made a rejection before the acknowledgement. So acknowledgements of the
//   current step do not count, and a rejection that waited for the disk is not checked.
// - Each request from an earlier term allows one rejection at the last acknowledged entry. Such a
//   response only shows where the log ends.

import { invariant } from "@raftkv/core";
import type { AppendRejected, Envelope, LogIndex, Message, NodeId, Term } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { Rule } from "./rule.ts";

/** The entries that a follower has acknowledged to one leader in one term. */
interface AcknowledgedIndex {
  readonly term: Term;
  readonly leader: NodeId;
  /** The highest index that the follower had acknowledged by the end of its latest step. */
  index: LogIndex;
  /** The highest index that the follower has acknowledged so far, including in the current step. */
  next: LogIndex;
}

/** Counts the requests from one sender whose term was already over when they arrived. */
interface StaleTermRequestCount {
  /** The receiver's term when the requests arrived. */
  readonly term: Term;
  /**
   * How many of the requests may still cause a rejection. A response may wait until `term` is
   * durable.
   */
  count: number;
}

/** Checks that a follower does not reject what it has acknowledged (I15). */
export class NoRejectionAfterAckRule implements Rule {
  readonly #acknowledged = new Map<NodeId, AcknowledgedIndex>();
  /**
   * The requests with an outdated term that each node has received, by receiver and then by sender.
   */
  readonly #outdated = new Map<NodeId, Map<NodeId, StaleTermRequestCount>>();
  /**
   * Messages that were held back until a disk write finished. The node created them earlier,
   * perhaps in another order than it sends them.
   */
  readonly #released = new WeakSet<Envelope>();

  onReceived(node: ObservableNode, from: NodeId, message: Message): void {
    switch (message.type) {
      case "append_request":
      case "heartbeat_request":
      case "snapshot_request": {
        const term = node.status()?.term;
        if (term === undefined || message.term >= term) return;
        const counts = this.#outdated.get(node.id) ?? new Map<NodeId, StaleTermRequestCount>();
        const known = counts.get(from);
        const count = known?.term === term ? known.count + 1 : 1;
        this.#outdated.set(node.id, counts.set(from, { term, count }));
        break;
      }
      default:
    }
  }

  onCrashed(id: NodeId): void {
    this.#outdated.delete(id);
  }

  onCycle({ id }: ObservableNode): void {
    const known = this.#acknowledged.get(id);
    if (known !== undefined) known.index = known.next;
  }

  onReleased(_node: ObservableNode, envelopes: readonly Envelope[]): void {
    for (const envelope of envelopes) this.#released.add(envelope);
  }

  onSent({ disk, id }: ObservableNode, envelope: Envelope): void {
    const { message, to } = envelope;
    if (disk.isSetBack === true) this.#acknowledged.delete(id);
    if (message.type === "append_accepted") {
      this.#onAcknowledged(id, { leader: to, term: message.term, index: message.matchIndex });
    } else if (message.type === "snapshot_response" && message.installed) {
      this.#onAcknowledged(id, { leader: to, term: message.term, index: message.index });
    } else if (message.type === "append_rejected" && !this.#released.has(envelope)) {
      this.#onRefused(id, to, message);
    }
  }

  #onAcknowledged(
    id: NodeId,
    { index, leader, term }: Pick<AcknowledgedIndex, "index" | "leader" | "term">,
  ): void {
    const known = this.#acknowledged.get(id);
    if (known?.term !== term || known.leader !== leader) {
      this.#acknowledged.set(id, { term, leader, index: 0 as LogIndex, next: index });
    } else if (index > known.next) known.next = index;
  }

  #onRefused(
    id: NodeId,
    to: NodeId,
    { hint, isDamaged, rejectedIndex, term }: AppendRejected,
  ): void {
    const known = this.#acknowledged.get(id);
    if (known?.term !== term || known.leader !== to || isDamaged || known.index === 0) return;
    invariant(
      hint.index >= known.index &&
        (rejectedIndex > known.index ||
          // The response to an outdated request only shows where the log ends.
          rejectedIndex === hint.index && this.#takeOutdated(id, to, term)),
      "I15 match index: what was acknowledged is not refused later",
      () => ({ id, leader: to, term, acknowledged: known.index, rejectedIndex, hint }),
    );
  }

  /**
   * Whether node `id` has received a request with an outdated term from `to` that could explain a
   * rejection. If so, this uses that request up, so that it explains only one.
   */
  #takeOutdated(id: NodeId, to: NodeId, term: Term): boolean {
    const known = this.#outdated.get(id)?.get(to);
    if (known?.term !== term || known.count === 0) return false;
    known.count--;
    return true;
  }
}
