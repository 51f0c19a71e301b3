// I41: a leader that cannot persist steps down. It sends nothing any more three election timeouts
// after it gave its disk a batch that has not ended since.

import { invariant } from "@raftkv/core";
import type { BatchId, Envelope, NodeId, PersistBatch } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { Rule } from "./rule.ts";

const TIMEOUTS_MAX = 3;

/** I41 a leader that cannot persist gives way. */
export class StuckLeaders implements Rule {
  readonly #limitMs: number;
  /** Start of each unfinished batch, by the node's clock. */
  readonly #writing = new Map<NodeId, Map<BatchId, number>>();

  /** Begins with idle disks. `timeoutMs` is the longest election timeout. */
  constructor(timeoutMs: number) {
    this.#limitMs = TIMEOUTS_MAX * timeoutMs;
  }

  onWriting({ id, clock }: ObservableNode, { ticket }: PersistBatch): void {
    const batches = this.#writing.get(id) ?? new Map<BatchId, number>();
    this.#writing.set(id, batches.set(ticket, clock.monotonicMs));
  }

  onPersisted({ id }: ObservableNode, { ticket }: PersistBatch): void {
    this.#writing.get(id)?.delete(ticket);
  }

  onCrashed(id: NodeId): void {
    this.#writing.delete(id);
  }

  onSent({ id, clock }: ObservableNode, { to, message }: Envelope): void {
    if (message.type !== "heartbeat_request") return;
    // Maps keep the order of insertion: the first is the oldest.
    const [sinceMs = clock.monotonicMs] = this.#writing.get(id)?.values() ?? [];
    invariant(
      clock.monotonicMs - sinceMs <= this.#limitMs,
      "I41 a leader that cannot persist gives way",
      () => ({ id, to, term: message.term, stuckForMs: clock.monotonicMs - sinceMs }),
    );
  }
}
