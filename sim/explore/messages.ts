// Interns every message that a node has sent in any explored state.

import type { NodeId, RaftMessage, Term } from "@raftkv/core/raft";
import type { SentMessageWithDisk } from "./model_node.ts";
import { EXPLORED_NODE_IDS, Interner } from "./fingerprint.ts";

/** A message with its sender and its receiver. */
interface Message {
  readonly from: NodeId;
  /** The position of the receiving node in `EXPLORED_NODE_IDS`: 0, 1 or 2. */
  readonly to: number;
  readonly message: RaftMessage;
}

/** Gives each distinct message of the search an id, and looks messages up by id. */
export class MessageInterner {
  readonly #known = new Interner<Message>();

  get count(): number {
    return this.#known.kept.length;
  }

  /** The fingerprints of the messages in the order of their ids, `FINGERPRINT_WORDS` each. */
  get lanes(): Uint32Array {
    return this.#known.lanes;
  }

  /** Returns the message with this id. */
  at(id: number): Message {
    return this.#known.kept[id] as Message;
  }

  /**
   * Interns the messages that a node has sent, and returns their ids. It drops those of a term
   * after `termMax`.
   */
  addAll(
    from: NodeId,
    { sent, termMax }: { readonly sent: readonly SentMessageWithDisk[]; readonly termMax: Term },
  ): number[] {
    const ids = sent.filter(({ message }) => message.term <= termMax).map(({ message, to }) =>
      this.#known.idOf(
        { value: { from, message, to }, nowMs: 0 },
        () => ({ from, to: EXPLORED_NODE_IDS.indexOf(to), message }),
      )
    );
    return [...new Set(ids)].sort((a, b) => a - b);
  }
}
