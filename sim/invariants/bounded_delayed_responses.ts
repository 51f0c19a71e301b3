// I37, of the outbox: messages that wait for the disk are bounded, however long that hangs. Once a
// batch is durable, each peer gets one message of a kind: the newest includes those before it.

import { invariant } from "@raftkv/core";
import type { Envelope } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { Rule } from "./rule.ts";

/** I37 answers that wait are bounded. */
export class BoundedDelayedResponses implements Rule {
  onReleased({ id }: ObservableNode, envelopes: readonly Envelope[]): void {
    const kinds = new Set(envelopes.map(({ message, to }) => `${message.type} to ${to}`));
    invariant(
      kinds.size === envelopes.length,
      "I37 answers that wait are bounded: one of a kind for each peer",
      () => ({ id, kinds: [...kinds], released: envelopes.length }),
    );
  }
}
