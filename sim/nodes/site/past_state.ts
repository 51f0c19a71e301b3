// The state that a node had, and therefore owes to its readers after a start.

import type { DiskLedger } from "../checks/disk_ledger.ts";
import type { Exit, NodeRun } from "./node_run.ts";

/** Follows the processes that run on one data directory. */
export class PastState {
  /** All that its store has called durable; null until a node has run on it. */
  ledger: DiskLedger | null = null;
  /** Whether the directory is the copy of one that a fault has damaged. */
  beganDamaged = false;
  #revision: number;
  #isKept = false;
  /** The revisions that the running process has applied, with the time for which it had been healthy. */
  #applied: { readonly healthyMs: number; readonly revision: number }[] = [];

  /** @param revision The revision of the store when the directory was new. */
  constructor(revision: number) {
    this.#revision = revision;
  }

  /** The least revision that a stale read or a new watch may show. */
  get revision(): number {
    return this.#revision;
  }

  /** Whether the last process stopped cleanly with a state, so that the next one needs no quorum. */
  get isKept(): boolean {
    return this.#isKept && this.ledger?.wasDamaged !== true;
  }

  /** Notes the revision of the running process. */
  observe({ healthyMs, status }: NodeRun): void {
    const revision = status?.revision ?? 0;
    if (revision > (this.#applied.at(-1)?.revision ?? 0)) {
      this.#applied.push({ healthyMs, revision });
    }
  }

  /** Takes over what a process has left. */
  onExit(
    run: NodeRun,
    { exit, isDiskFull }: { readonly exit: Exit; readonly isDiskFull: boolean },
  ): void {
    const isClean = exit.kind === "stopped";
    const keptMs = isClean ? Infinity : run.healthyMs - LOST_MS_MAX;
    const last = this.#applied.findLast(({ healthyMs }) => healthyMs <= keptMs);
    this.#revision = Math.max(this.#revision, last?.revision ?? 0);
    // A full disk may have refused the last entries, or their record.
    this.#isKept = isClean && run.hasServedState && !isDiskFull;
    this.#applied = [];
  }
}

/** The time before a crash whose entries a node may forget. */
const LOST_MS_MAX = 1_500;
