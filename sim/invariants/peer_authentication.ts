// I44: impostors change nothing. Every message that a node accepts from a link was sent to it, by
// the very peer under whose name it arrives, in this cluster, and is as it was sent.

import { invariant } from "@raftkv/core";
import type { NodeId } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { Rule } from "./rule.ts";

/** Sender and receivers of a message. */
interface Posted {
  readonly from: NodeId;
  readonly to: NodeId[];
}

/** I44 no impostor is heard. */
export class PeerAuthentication implements Rule {
  /** By the bytes themselves, wherever they turn up: equal ones that another made are others. */
  readonly #posted = new WeakMap<Uint8Array, Posted>();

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
