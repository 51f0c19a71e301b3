// A cluster under writes whose leader pauses, or whose disks stall.

import {
  configurationOf,
  DEFERRING_FLOW_CONTROL,
  type NodeId,
  type RaftTiming,
} from "@raftkv/core/raft";
import { BaseCluster, memberOf } from "../../sim/cluster/base_cluster.ts";
import { ModelStorage } from "../../sim/storage/model_storage.ts";
import { JournalMachine, line } from "../support/core/journal_machine.ts";

export type Trouble = "pause" | "leader's disk" | "all disks";

export interface Setup {
  readonly seed: number;
  readonly size: number;
  readonly timing: RaftTiming;
  /** The longest time of a sync. The shortest is a fifth less. */
  readonly syncMs: number;
}

const WRITE_INTERVAL_MS = 250;

/** A cluster whose followers have known their leader for long enough to suspect it early. */
export class TroubledCluster extends BaseCluster<number> {
  /** The time of each node's syncs. */
  readonly syncsMs: Map<NodeId, number>;

  constructor({ seed, size, timing, syncMs }: Setup) {
    const ids = Array.from({ length: size }, (_, at) => `n${at + 1}` as NodeId);
    const syncsMs = new Map(ids.map((id) => [id, syncMs]));
    const createMachine = () => Object.assign(new JournalMachine(), { isQuick: () => true });
    super({ seed, timing, windows: DEFERRING_FLOW_CONTROL, createMachine }, {
      configuration: configurationOf(ids.map(memberOf)),
      createStorage: (id, parts) =>
        new ModelStorage({ ...parts, syncMs: () => syncsMs.get(id)! * (1 - parts.random() / 5) }),
    });
    this.syncsMs = syncsMs;
    for (const id of ids) this.start(id);
    this.runUntilLed();
    this.writeFor(1_200 + this.random() * 100);
  }

  /** Lets time pass, in which random nodes get writes. */
  writeFor(durationMs: number): void {
    for (let leftMs = durationMs; leftMs > 0; leftMs -= WRITE_INTERVAL_MS) {
      this.propose(this.nodes[Math.floor(this.random() * this.nodes.length)]!.id, line("x"));
      this.runFor(Math.min(leftMs, WRITE_INTERVAL_MS));
    }
  }

  /** Begins a trouble, and ends it when `meanwhile` returns. Disks come back one after another. */
  suffer(trouble: Trouble, meanwhile: () => void): void {
    const leader = this.node(this.runUntilLed());
    if (trouble === "pause") {
      leader.pause();
      meanwhile();
      return leader.resume();
    }
    const stalled = trouble === "leader's disk" ? [leader] : this.nodes;
    for (const { storage } of stalled) storage.hang();
    meanwhile();
    for (const node of stalled) {
      this.queue.after(this.random() * 20, () => node.storage.mend());
    }
  }

  /**
   * Returns the longest wait for a write that begins within half a second. The first one may succeed
   * just before its leader is deposed.
   */
  longestWriteMs(id: NodeId): number {
    const endMs = this.queue.nowMs + 500;
    let longestMs = 0;
    while (this.queue.nowMs < endMs) {
      const startMs = this.queue.nowMs;
      const requestId = this.propose(id, line("x"), { timeoutMs: 20_000 });
      this.runUntil("a write succeeds", () => this.replies.get(requestId)?.kind === "applied");
      longestMs = Math.max(longestMs, this.queue.nowMs - startMs);
      this.runFor(100);
    }
    return longestMs;
  }
}
