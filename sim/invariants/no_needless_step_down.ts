// I40: A leader steps down within its term only for one of these causes (thesis §4.2.2, §6.2):
//
// - It has not heard from a quorum of the voters for the longest election timeout.
// - Its disk has spent the shortest election timeout on one batch.
// - It is no longer a voter.
// - It has just read back a corrupt entry that it has yet to apply.
//
// A violation:
// 1. A leads B and C, and its disk is sound.
// 2. C crashes, while B responds to every heartbeat.
// 3. A steps down, although A and B are a quorum.
//
// Exceptions:
// - A peer whose last response arrived at the very time of the step does not count as heard. The
//   leader may have decided before it read that response.

import { invariant } from "@raftkv/core";
import {
  isCorrupt,
  type Message,
  type NodeId,
  type PersistBatch,
  type RaftTiming,
} from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeInput } from "../observe/observer.ts";
import { isQuorum } from "./configurations.ts";
import type { NodeStatusChange, Rule } from "./rule.ts";

/** The start and end of a node's latest disk write, by the node's clock. */
interface DiskWriteSpan {
  readonly sinceMs: number;
  /** The time at which the node learned that the batch is durable, or Infinity until then. */
  endMs: number;
}

/** Checks that a leader steps down only with a cause (I40). */
export class NoNeedlessStepDownRule implements Rule {
  readonly #timing: RaftTiming;
  /**
   * When each node last got a response to an append or a heartbeat from each peer in its current
   * term, by the node's own clock.
   */
  readonly #heardMs = new Map<NodeId, Map<NodeId, number>>();
  readonly #writing = new Map<NodeId, DiskWriteSpan>();
  /** When each node last read back a corrupt entry that it had not applied. */
  readonly #corruptMs = new Map<NodeId, number>();

  constructor(timing: RaftTiming) {
    this.#timing = timing;
  }

  onReceived(node: ObservableNode, from: NodeId, message: Message): void {
    switch (message.type) {
      case "append_accepted":
      case "append_rejected":
      case "heartbeat_response": {
        if (message.term !== node.status()?.term) return;
        const heardMs = this.#heardMs.get(node.id) ?? new Map<NodeId, number>();
        this.#heardMs.set(node.id, heardMs.set(from, node.clock.monotonicMs));
        break;
      }
      default:
    }
  }

  onWriting({ id, clock }: ObservableNode, _batch: PersistBatch): void {
    this.#writing.set(id, { sinceMs: clock.monotonicMs, endMs: Infinity });
  }

  onTold(node: ObservableNode, input: NodeInput): void {
    const { id, clock } = node;
    if (input.kind === "entries_read") {
      const corrupt = input.entries.findLast(isCorrupt)?.index ?? 0;
      if (corrupt > (node.status()?.appliedIndex ?? 0)) this.#corruptMs.set(id, clock.monotonicMs);
    }
    const writing = input.kind === "persisted" ? this.#writing.get(id) : undefined;
    if (writing !== undefined) writing.endMs = clock.monotonicMs;
  }

  onCrashed(id: NodeId): void {
    this.#heardMs.delete(id);
    this.#writing.delete(id);
    this.#corruptMs.delete(id);
  }

  onStepped({ node, now, before }: NodeStatusChange): void {
    if (before?.status.term !== now.status.term) this.#heardMs.delete(node.id);
    else if (before.status.role === "leader" && now.status.role !== "leader") {
      const { id } = node;
      if (!now.configuration.voters.includes(id) || this.#isStalled(node)) return;
      if (this.#corruptMs.get(id) === node.clock.monotonicMs) return;
      const heard = this.#heardLately(node);
      invariant(
        !isQuorum(before.configuration, new Set([...heard, id])),
        "I40 no leader is deposed without cause: a leader that a quorum answers leads on",
        () => ({ id, term: now.status.term, heard, inForce: before.configuration }),
      );
    }
  }

  /**
   * Returns the peers that have responded within the longest election timeout, but not just now.
   */
  #heardLately({ clock, id }: ObservableNode): NodeId[] {
    const { monotonicMs } = clock;
    return [...this.#heardMs.get(id) ?? []].flatMap(([peer, atMs]) => {
      const isLate = monotonicMs - atMs >= this.#timing.electionTimeoutMsMax;
      return isLate || atMs === monotonicMs ? [] : [peer];
    });
  }

  #isStalled({ clock: { monotonicMs }, id }: ObservableNode): boolean {
    const writing = this.#writing.get(id);
    if (writing === undefined || writing.endMs < monotonicMs) return false;
    return monotonicMs - writing.sinceMs >= this.#timing.electionTimeoutMsMin;
  }
}
