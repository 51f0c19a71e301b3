// I19, of delayed messages: none that waits for a disk outlives its term. A leader of a later term
// may have replaced the entries before they reached the disk.

import { invariant } from "@raftkv/core";
import type { Envelope, Message, NodeId, PersistBatch, Term } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { Rule } from "./rule.ts";

/** I19 no promise outlives its term. */
export class StaleTermResponses implements Rule {
  /** The term in which each node gave its disk the last batch. */
  readonly #written = new Map<NodeId, Term>();
  /** Messages that left with that batch: their node may have entered a later term since. */
  readonly #released = new WeakSet<Envelope>();

  onWriting(node: ObservableNode, _batch: PersistBatch): void {
    this.#written.set(node.id, node.status()?.term ?? 0 as Term);
  }

  onReleased({ id }: ObservableNode, envelopes: readonly Envelope[]): void {
    const term = this.#written.get(id);
    for (const envelope of envelopes) {
      this.#released.add(envelope);
      if (term !== undefined) this.#demand(envelope, { id, term });
    }
  }

  onSent(node: ObservableNode, envelope: Envelope): void {
    if (promisedTerm(envelope.message) === null || this.#released.has(envelope)) return;
    const term = node.status()?.term;
    if (term !== undefined) this.#demand(envelope, { id: node.id, term });
  }

  onCrashed(id: NodeId): void {
    this.#written.delete(id);
  }

  #demand(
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

/** The term in which a message promises what a disk holds; null if it promises nothing. */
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
