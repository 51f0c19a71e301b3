// I3: The term on a disk never decreases. No message carries a later term than its sender's disk
// holds (§5.1).
//
// A violation:
// 1. A node enters term 5, and responds in that term before the sync ends.
// 2. It loses power, and restarts in term 4.
// 3. It accepts entries from the deposed leader of term 4.
//
// Exceptions:
// - A pre-vote request and a granted pre-vote carry a term that is only proposed. The sender has
//   not entered it.
// - Messages between replicas, such as forwarded writes, make no claim about the sender's term.

import { invariant } from "@raftkv/core";
import {
  type Envelope,
  isReplicaMessage,
  type Message,
  type NodeId,
  type PersistBatch,
  type Term,
} from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { Rule } from "./rule.ts";

/** Checks the terms on each disk and in each message (I3). */
export class DurableTermRule implements Rule {
  readonly #kept = new Map<NodeId, Term>();

  /** Checks the term that a node has stored. */
  onPersisted({ id }: ObservableNode, { hardState }: PersistBatch): void {
    if (hardState === null) return;
    const known = this.#kept.get(id) ?? 0;
    invariant(
      hardState.term >= known,
      "I3 durable terms: a durable term never goes back",
      () => ({ id, known, next: hardState.term }),
    );
    this.#kept.set(id, hardState.term);
  }

  /** Checks a message's term against its sender's disk. */
  onSent({ id, disk }: ObservableNode, { to, message }: Envelope): void {
    const term = senderTermInMessage(message);
    invariant(
      term === null || term <= disk.hardState.term,
      "I3 durable terms: no message shows a term that its sender's disk does not hold",
      () => ({ from: id, to, type: message.type, term, disk: disk.hardState }),
    );
  }
}

/** Returns the term that a message claims for its sender, or null if it claims none. */
function senderTermInMessage(message: Message): Term | null {
  // The term in such a message only identifies the leader that the sender expects.
  if (isReplicaMessage(message)) return null;
  switch (message.type) {
    // A pre-vote only proposes its term.
    case "pre_vote_request":
      return null;
    case "pre_vote_response":
      return message.granted ? null : message.term;
    default:
      return message.term;
  }
}
