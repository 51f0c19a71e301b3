// I40, of leaders: a leader steps down inside its term only with cause. It has not heard from a
// quorum of the voters for the longest election timeout, its disk has not ended a batch for the
// shortest, or it has no vote any more (thesis §4.2.2, §6.2).

import { invariant } from "@raftkv/core";
import type { Message, NodeId, PersistBatch, RaftTiming } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeInput } from "../observe/observer.ts";
import { isQuorum } from "./configurations.ts";
import type { Rule, Step } from "./rule.ts";

/** A batch as its node knows of it. */
interface Writing {
  readonly sinceMs: number;
  /** When the node was told that it has ended; Infinity until then. */
  endMs: number;
}

/** I40 leaders are kept. */
export class NoNeedlessStepDown implements Rule {
  readonly #timing: RaftTiming;
  /** Time of each node's last message from each other in its present term, by its own clock. */
  readonly #heardMs = new Map<NodeId, Map<NodeId, number>>();
  readonly #writing = new Map<NodeId, Writing>();

  /** Begins without messages. */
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

  onTold({ id, clock }: ObservableNode, input: NodeInput): void {
    const writing = input.kind === "persisted" ? this.#writing.get(id) : undefined;
    if (writing !== undefined) writing.endMs = clock.monotonicMs;
  }

  onCrashed(id: NodeId): void {
    this.#heardMs.delete(id);
    this.#writing.delete(id);
  }

  onStepped({ node, now, before }: Step): void {
    if (before?.status.term !== now.status.term) this.#heardMs.delete(node.id);
    else if (before.status.role === "leader" && now.status.role !== "leader") {
      const { id } = node;
      if (!now.configuration.voters.includes(id) || this.#isStalled(node)) return;
      const heard = this.#heardLately(node);
      invariant(
        !isQuorum(before.configuration, new Set([...heard, id])),
        "I40 no leader is deposed without cause: a leader that a quorum answers leads on",
        () => ({ id, term: now.status.term, heard, inForce: before.configuration }),
      );
    }
  }

  /**
   * Returns the peers that the node has heard lately. It may have judged before the newest message.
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
