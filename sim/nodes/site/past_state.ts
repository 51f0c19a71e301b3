// Tracks how much state a node must still have after a restart on the same data directory.
// `../clients/node_checks.ts` compares stale reads and new watches with it (I57).
//
// After a clean stop, the node must have every revision that it had applied. After a crash or a
// failure, it may lack those of the last 1.5 seconds, because it records its progress only from
// time to time. A fault can keep it from doing so. Time in which its machine had a fault is not
// counted.

import type { DiskLedger } from "../checks/disk_ledger.ts";
import type { Exit, NodeRun } from "./node_run.ts";

/** Tracks the revision that a node must still have after a restart on one data directory. */
export class RequiredRevisionTracker {
  /**
   * The record of all writes that storage has reported as durable. Null until a node has run here.
   */
  ledger: DiskLedger | null = null;
  /**
   * Whether the directory began as a copy of a corrupt one. `ledger.wasDamaged` is then set too.
   */
  beganDamaged = false;
  #revision: number;
  #mustServeStaleReads = false;
  /**
   * Each revision that the running process has reached, with its `NodeRun.healthyMs` at that time.
   */
  #applied: { readonly healthyMs: number; readonly revision: number }[] = [];

  /** @param revision The revision of the store when the directory was new. */
  constructor(revision: number) {
    this.#revision = revision;
  }

  /** The lowest revision that a stale read or a new watch may show. */
  get revision(): number {
    return this.#revision;
  }

  /**
   * Whether the next process must serve stale reads without a quorum. That is so if the last one
   * served a stale read and stopped cleanly, its disk was not full, and the directory was never
   * corrupted.
   */
  get mustServeStaleReads(): boolean {
    return this.#mustServeStaleReads && this.ledger?.wasDamaged !== true;
  }

  /** Records the revision that the running process has applied. */
  observe({ healthyMs, status }: NodeRun): void {
    const revision = status?.revision ?? 0;
    if (revision > (this.#applied.at(-1)?.revision ?? 0)) {
      this.#applied.push({ healthyMs, revision });
    }
  }

  /** Called when a process exits. Computes the revision that the next process must still have. */
  onExit(
    run: NodeRun,
    { exit, isDiskFull }: { readonly exit: Exit; readonly isDiskFull: boolean },
  ): void {
    const isClean = exit.kind === "stopped";
    const keptMs = isClean ? Infinity : run.healthyMs - CRASH_LOSS_WINDOW_MS;
    const last = this.#applied.findLast(({ healthyMs }) => healthyMs <= keptMs);
    this.#revision = Math.max(this.#revision, last?.revision ?? 0);
    // A full disk may have refused the last entries, or the record that they were committed.
    const mayLackWrites = isDiskFull || this.ledger?.wasLastBatchRefused === true;
    this.#mustServeStaleReads = isClean && run.hasServedState && !mayLackWrites;
    this.#applied = [];
  }
}

/**
 * After a crash, a node may lack the revisions that it applied during this much time before the
 * crash. Time in which its machine had a fault does not count.
 */
const CRASH_LOSS_WINDOW_MS = 1_500;
