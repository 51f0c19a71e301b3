// I44: A node accepts messages only from its true peers. Each message that a link delivers was sent
// to this node, in this cluster, by the peer whose id it arrives under. It arrives unchanged.
//
// A violation:
// 1. A node of another cluster connects under the id of member B.
// 2. The handshake lets it in.
// 3. A member receives its append as a message from B.

import { invariant } from "@raftkv/core";
import type { NodeId } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { Rule } from "./rule.ts";

/** Sender and receivers of a message. */
interface SenderAndReceivers {
  readonly from: NodeId;
  readonly to: NodeId[];
}

/** Checks the sender and the receiver of each delivered message (I44). */
export class PeerAuthenticationRule implements Rule {
  /**
   * The sender and receivers of each sent message, keyed by the identity of its byte array. An
   * impostor's message therefore does not match, even if it has the same bytes.
   */
  readonly #posted = new WeakMap<Uint8Array, SenderAndReceivers>();

  onPosted({ id }: ObservableNode, to: NodeId, bytes: Uint8Array): void {
    const posted = this.#posted.get(bytes);
    if (posted === undefined) this.#posted.set(bytes, { from: id, to: [to] });
    else posted.to.push(to);
  }

  onDelivered({ id }: ObservableNode, from: NodeId, bytes: Uint8Array): void {
    const posted = this.#posted.get(bytes);
    invariant(
      posted?.from === from && posted.to.includes(id),
      "I44 no stranger is heard: a message comes from the peer that it is taken for",
      () => ({ id, from, posted: posted ?? null, bytes: bytes.toHex() }),
    );
  }
}
