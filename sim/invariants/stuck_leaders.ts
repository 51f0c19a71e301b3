// I41: A leader whose disk hangs steps down. It sends no heartbeat once a batch has been unfinished
// for more than three of the longest election timeouts.
//
// A violation:
// 1. The leader gives its disk a batch, and the disk hangs.
// 2. The leader keeps sending heartbeats.
// 3. No follower campaigns, so the node that cannot write stays the leader.
//
// Exceptions:
// - A disk that was already slow gets more time: eight times the longer of its last two batches. A
//   slow disk must not be taken for one that hangs.

import { invariant } from "@raftkv/core";
import type { BatchId, Envelope, NodeId, PersistBatch } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeInput } from "../observe/observer.ts";
import type { Rule } from "./rule.ts";

/**
 * How long a leader may keep sending heartbeats while a disk write is unfinished, in multiples of
 * the longest election timeout.
 */
const HUNG_WRITE_ELECTION_TIMEOUTS_MAX = 3;

/**
 * A write gets extra time before it counts as hung: this factor times the longer of the node's last
 * two finished writes. A leader on a disk that is always slow may thus keep leading. The value
 * equals `SLOWER_DISK_FACTOR` of core/raft/timing/slow_disk.ts, by which the leader itself tells a
 * stall from its usual speed.
 */
const HUNG_WRITE_SLOWDOWN_FACTOR = 8;

/** Checks that a leader whose disk hangs stops its heartbeats (I41). */
export class HungLeaderStepsDownRule implements Rule {
  readonly #limitMs: number;
  /** When each node began each of its unfinished disk writes, by the node's clock. */
  readonly #writing = new Map<NodeId, Map<BatchId, number>>();
  /** When each node began its latest disk write, by the node's clock. */
  readonly #beganMs = new Map<NodeId, number>();
  /** The durations of each node's last two finished disk writes, the newest first. */
  readonly #lastMs = new Map<NodeId, readonly number[]>();

  /** @param timeoutMs The longest election timeout. */
  constructor(timeoutMs: number) {
    this.#limitMs = HUNG_WRITE_ELECTION_TIMEOUTS_MAX * timeoutMs;
  }

  onWriting({ id, clock }: ObservableNode, { ticket }: PersistBatch): void {
    const batches = this.#writing.get(id) ?? new Map<BatchId, number>();
    this.#writing.set(id, batches.set(ticket, clock.monotonicMs));
    this.#beganMs.set(id, clock.monotonicMs);
  }

  onTold({ id, clock }: ObservableNode, { kind }: NodeInput): void {
    if (kind !== "persisted") return;
    const [beforeMs = 0] = this.#lastMs.get(id) ?? [];
    this.#lastMs.set(id, [clock.monotonicMs - this.#beganMs.get(id)!, beforeMs]);
  }

  onPersisted({ id }: ObservableNode, { ticket }: PersistBatch): void {
    this.#writing.get(id)?.delete(ticket);
  }

  onCrashed(id: NodeId): void {
    this.#writing.delete(id);
    this.#lastMs.delete(id);
  }

  onSent({ id, clock }: ObservableNode, { to, message }: Envelope): void {
    if (message.type !== "heartbeat_request") return;
    // Maps keep the order of insertion: the first is the oldest.
    const [sinceMs = clock.monotonicMs] = this.#writing.get(id)?.values() ?? [];
    invariant(
      clock.monotonicMs - sinceMs <=
        this.#limitMs + HUNG_WRITE_SLOWDOWN_FACTOR * Math.max(...this.#lastMs.get(id) ?? [0]),
      "I41 a leader that cannot persist gives way",
      () => ({ id, to, term: message.term, stuckForMs: clock.monotonicMs - sinceMs }),
    );
  }
}
