// I37: The messages that wait for the disk are bounded, however long the disk hangs. When a batch
// becomes durable, each peer gets at most one message of each type. The newest one makes the
// earlier ones redundant.
//
// A violation:
// 1. A follower's disk hangs while the leader keeps sending appends.
// 2. The follower queues an acknowledgement for each append.
// 3. The disk finishes, and the follower sends them all.

import { invariant } from "@raftkv/core";
import type { Envelope } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { Rule } from "./rule.ts";

/**
 * Checks that, of the messages held back for one disk write, each peer gets at most one of each
 * type (I37).
 */
export class BoundedDelayedResponsesRule implements Rule {
  onReleased({ id }: ObservableNode, envelopes: readonly Envelope[]): void {
    const kinds = new Set(envelopes.map(({ message, to }) => `${message.type} to ${to}`));
    invariant(
      kinds.size === envelopes.length,
      "I37 answers that wait are bounded: one of a kind for each peer",
      () => ({ id, kinds: [...kinds], released: envelopes.length }),
    );
  }
}
