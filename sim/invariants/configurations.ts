// I16: The membership changes one safe step at a time (thesis §4.1, §4.3).
//
// - A node uses the last configuration in its log, committed or not, also after a restart.
// - A leader begins a change only after the previous one is committed, and after it has committed
//   an entry of its own term.
// - Every quorum of a configuration shares a member with every quorum of the next.
//
// A violation:
// 1. The voters are A, B and C.
// 2. The leader appends a configuration of A to E, without a joint configuration between the two.
// 3. A and B are a quorum of the old one, and C, D and E of the new one. Each group can elect a
//    leader.
//
// Exceptions:
// - A node that starts with a corrupt last configuration cannot read it, so its choice is not
//   checked. It does not lead until that entry is repaired.

import { bytesEqual } from "@raftkv/core/bytes";
import { invariant } from "@raftkv/core";
import { decodeConfiguration, encodeConfiguration } from "@raftkv/core/codec";
import type { Configuration, NodeId, PersistBatch } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { GlobalLog } from "./global_log.ts";
import type { NodeStatusChange, Rule } from "./rule.ts";

/** Checks the configuration that each node uses, and each change of it (I16). */
export class SafeMembershipChangeRule implements Rule {
  readonly #globalLog: GlobalLog;

  constructor(globalLog: GlobalLog) {
    this.#globalLog = globalLog;
  }

  /**
   * If a disk write contains configuration entries, checks that the node uses the last of them. The
   * entries of a write are always the end of the node's log.
   */
  onWriting({ configuration, id }: ObservableNode, { entries }: PersistBatch): void {
    const last = entries.findLast(({ kind }) => kind === "configuration");
    if (last === undefined || configuration === null) return;
    invariant(
      bytesEqual(last.payload, encodeConfiguration(configuration)),
      "I16 configurations: the last configuration in the log is in force, committed or not",
      () => ({
        id,
        index: last.index,
        ...decodeConfiguration(last.payload),
        inForce: configuration,
      }),
    );
  }

  onCommitted({ now, before }: NodeStatusChange): void {
    const { status, configuration: { index }, configurationIndex } = now;
    invariant(
      index === undefined || index === configurationIndex,
      "I16 configurations: a node knows a configuration by the index that it records",
      () => ({ status, index, configurationIndex }),
    );
    if (before === null || status.role !== "leader" || before.status.role !== "leader") return;
    if (status.term !== before.status.term) return;
    if (now.configurationIndex === before.configurationIndex) return;
    const detail = () => ({
      status,
      from: { index: before.configurationIndex, ...before.configuration },
      to: { index: now.configurationIndex, ...now.configuration },
    });
    invariant(
      before.configurationIndex <= status.commitIndex,
      "I16 configurations: one change at a time",
      detail,
    );
    invariant(
      this.#globalLog.committedTerm(status.commitIndex) === status.term,
      "I16 configurations: a leader changes the membership only after a commit in its own term",
      detail,
    );
    invariant(
      doQuorumsIntersect(before.configuration, now.configuration),
      "I16 configurations: any quorum of one configuration meets any quorum of the next",
      detail,
    );
  }

  /**
   * Checks that a node starts with the last configuration that follows its snapshot, if any does.
   */
  onStarted(node: ObservableNode): void {
    const { id, disk, configurationIndex } = node;
    const snapshotIndex = node.status()?.snapshotIndex ?? disk.lastIndex;
    for (let index = disk.lastIndex; index > Math.max(snapshotIndex, disk.baseIndex); index--) {
      const term = disk.termAt(index);
      const entry = term === null ? undefined : this.#globalLog.written(index, term)?.entry;
      if (entry?.kind !== "configuration") continue;
      // The node cannot read a corrupt entry.
      if (disk.isLost(index)) return;
      invariant(
        configurationIndex === index,
        "I16 configurations: the last configuration in the log is in force after a restart",
        () => ({ id, configurationIndex, last: index }),
      );
      return;
    }
  }
}

/** Whether every quorum of one configuration shares a member with every quorum of the other. */
function doQuorumsIntersect(a: Configuration, b: Configuration): boolean {
  const ids = [...new Set([a, b].flatMap((each) => [...each.voters, ...each.votersOutgoing]))];
  for (let chosen = 0; chosen < 1 << ids.length; chosen++) {
    const inside = new Set(ids.filter((_, at) => (chosen >> at) & 1));
    const outside = new Set(ids.filter((id) => !inside.has(id)));
    if (isQuorum(a, inside) && isQuorum(b, outside)) return false;
  }
  return true;
}

/** Whether a node has a vote, in either half of a joint configuration. */
export function hasVote({ voters, votersOutgoing }: Configuration, id: NodeId): boolean {
  return voters.includes(id) || votersOutgoing.includes(id);
}

/**
 * Whether `ids` are a majority of the voters. A joint configuration needs a majority of each half.
 */
export function isQuorum(
  { voters, votersOutgoing }: Configuration,
  ids: ReadonlySet<NodeId>,
): boolean {
  return [voters, votersOutgoing].every((half) => {
    return half.length === 0 || 2 * half.filter((id) => ids.has(id)).length > half.length;
  });
}
