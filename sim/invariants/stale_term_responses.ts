// I19: No promise outlives its term. A vote request, a vote response or an acknowledgement leaves
// only in the term in which the node made it. A leader of a later term may have replaced the
// promised entries before they reached the disk.
//
// A violation:
// 1. A follower accepts entry 7 in term 2. Its acknowledgement waits for a busy disk.
// 2. The leader of term 3 replaces entry 7 before the follower has written it.
// 3. The follower writes the new entry, and sends the old acknowledgement to the leader of term 2.
//
// Exceptions:
// - A message that waited for a batch is compared with the term in which that batch began. The disk
//   holds what the message promises, even if the node has entered a later term since.

import { invariant } from "@raftkv/core";
import type { Envelope, Message, NodeId, PersistBatch, Term } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { Rule } from "./rule.ts";

/**
 * Checks that a node sends vote messages and acknowledgements only in the term that they carry
 * (I19).
 */
export class NoStaleTermResponseRule implements Rule {
  /** The term in which each node began its latest disk write. */
  readonly #written = new Map<NodeId, Term>();
  /**
   * The messages that were held back until a disk write finished. Their sender may have entered a
   * later term since.
   */
  readonly #released = new WeakSet<Envelope>();

  onWriting(node: ObservableNode, _batch: PersistBatch): void {
    this.#written.set(node.id, node.status()?.term ?? 0 as Term);
  }

  onReleased({ id }: ObservableNode, envelopes: readonly Envelope[]): void {
    const term = this.#written.get(id);
    for (const envelope of envelopes) {
      this.#released.add(envelope);
      if (term !== undefined) this.#assertSameTerm(envelope, { id, term });
    }
  }

  onSent(node: ObservableNode, envelope: Envelope): void {
    if (promisedTerm(envelope.message) === null || this.#released.has(envelope)) return;
    const term = node.status()?.term;
    if (term !== undefined) this.#assertSameTerm(envelope, { id: node.id, term });
  }

  onCrashed(id: NodeId): void {
    this.#written.delete(id);
  }

  #assertSameTerm(
    { message, to }: Envelope,
    { id, term }: { readonly id: NodeId; readonly term: Term },
  ): void {
    const promised = promisedTerm(message);
    invariant(
      promised === null || promised === term,
      "I19 durable before promised: no promise outlives the term in which it was made",
      () => ({ id, to, type: message.type, term, promised }),
    );
  }
}

/** Returns the term in which a message makes a promise about the disk, or null if it makes none. */
function promisedTerm(message: Message): Term | null {
  switch (message.type) {
    case "vote_request":
    case "vote_response":
    case "append_accepted":
      return message.term;
    case "snapshot_response":
      return message.installed ? message.term : null;
    default:
      return null;
  }
}
