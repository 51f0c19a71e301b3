// I19: A message promises only what its sender's disk holds (figure 2 of the Raft paper: "updated
// on stable storage before responding"). That covers acknowledged entries, an acknowledged
// snapshot, and the end of the log in a vote request. A node neither acknowledges nor campaigns
// with entries that it has lost to disk corruption.
//
// A violation:
// 1. A follower receives entry 7, and acknowledges it before the sync ends.
// 2. The leader counts that acknowledgement, and commits entry 7.
// 3. The follower loses power, so the committed entry is no longer on a majority.
//
// Exceptions:
// - A corrupt entry does not matter once a snapshot covers it.

import { invariant } from "@raftkv/core";
import type { Envelope, LogIndex } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { Rule } from "./rule.ts";

/** Checks that the sender's disk holds what a message promises (I19). */
export class DurableBeforePromisedRule implements Rule {
  /** Checks that the disk has what a message promises. */
  onSent(node: ObservableNode, { message }: Envelope): void {
    switch (message.type) {
      case "append_accepted":
        assertLogDurableUpTo(
          node,
          message.matchIndex,
          "entries are durable before they are acknowledged",
        );
        return assertNoEntryLostToCorruption(
          node,
          message.matchIndex,
          "nothing lost is acknowledged",
        );
      case "vote_request":
        assertLogDurableUpTo(
          node,
          message.last.index,
          "a candidate's log is durable before it is boasted of",
        );
        return assertNoEntryLostToCorruption(
          node,
          message.last.index,
          "who lost entries does not campaign",
        );
      case "snapshot_response":
        if (!message.installed) return;
        return assertLogDurableUpTo(
          node,
          message.index,
          "a snapshot is durable before it is acknowledged",
        );
      default:
    }
  }
}

/** Checks that no entry between the node's snapshot and `index` was lost to disk corruption. */
function assertNoEntryLostToCorruption(node: ObservableNode, index: LogIndex, what: string): void {
  const { disk, id } = node;
  const covered = Math.max(disk.baseIndex, disk.snapshotIndex, node.status()?.snapshotIndex ?? 0);
  for (let at = covered + 1 as LogIndex; at <= index; at++) {
    invariant(
      !disk.isLost(at),
      `I19 durable before promised: ${what}`,
      () => ({ id, index, lost: at, covered }),
    );
  }
}

function assertLogDurableUpTo({ id, disk }: ObservableNode, index: LogIndex, what: string): void {
  invariant(index <= disk.lastIndex, `I19 durable before promised: ${what}`, () => ({
    id,
    index,
    durable: disk.lastIndex,
  }));
}
