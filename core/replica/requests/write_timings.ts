// Timings of single writes on the leader, for clients that request them.

import type { LogIndex, NodeId } from "../../raft/ids.ts";
import type { WriteTimes } from "../../raft/message.ts";
import type { RaftNode } from "../../raft/node.ts";

/** Maximum number of traced writes. Further ones get no timings. */
const TRACED_WRITES_MAX = 64;

interface TracedWrite {
  readonly arrivedAtMs: number;
  readonly appendedAtMs: number;
  durableAtMs: number | null;
  committedAtMs: number | null;
  readonly ackedAtMs: Map<NodeId, number>;
}

/**
 * Records when each traced entry is appended, synced, acknowledged and committed, until it is
 * applied.
 */
export class WriteTimings {
  readonly #traced = new Map<LogIndex, TracedWrite>();

  /** Begins to trace the entry at `index`. */
  begin(index: LogIndex, times: { readonly arrivedAtMs: number; readonly nowMs: number }): void {
    const { arrivedAtMs, nowMs } = times;
    if (this.#traced.size >= TRACED_WRITES_MAX) return;
    this.#traced.set(index, {
      arrivedAtMs,
      appendedAtMs: nowMs,
      durableAtMs: null,
      committedAtMs: null,
      ackedAtMs: new Map(),
    });
  }

  /** Notes which entries are durable, committed and acknowledged. */
  observe(node: RaftNode<unknown>, nowMs: number): void {
    for (const [index, traced] of this.#traced) {
      if (node.durableIndex >= index) traced.durableAtMs ??= nowMs;
      if (node.commitIndex >= index) traced.committedAtMs ??= nowMs;
      for (const id of node.holdersOf(index)) {
        if (!traced.ackedAtMs.has(id)) traced.ackedAtMs.set(id, nowMs);
      }
    }
  }

  /** Ends the trace of an applied entry. Returns its timings, or null if they are incomplete. */
  end(index: LogIndex): WriteTimes | null {
    const traced = this.#traced.get(index);
    if (traced === undefined) return null;
    this.#traced.delete(index);
    const { arrivedAtMs, appendedAtMs, durableAtMs, committedAtMs, ackedAtMs } = traced;
    if (committedAtMs === null) return null;
    return {
      queueMs: appendedAtMs - arrivedAtMs,
      fsyncMs: durableAtMs === null ? null : durableAtMs - appendedAtMs,
      quorumMs: committedAtMs - appendedAtMs,
      peers: [...ackedAtMs].map(([id, atMs]) => ({ id, ackMs: atMs - appendedAtMs })),
    };
  }

  /** Drops the entries up to `index`, since this node will not apply them. */
  skip(index: number): void {
    for (const at of this.#traced.keys()) if (at <= index) this.#traced.delete(at);
  }
}
