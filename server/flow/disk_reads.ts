// The reads of a running node from its data directory: which are pending, and which have failed.

import type { HostJson } from "@raftkv/core/api";
import { LogThrottle } from "@raftkv/core/reminder";
import type { Clock } from "../host/host.ts";

/**
 * Work that has not advanced for this long counts as stalled, which is the deadline of a read. A
 * request with the default timeout has failed by then.
 */
export const STALL_THRESHOLD_MS = 5_000;

/** A kind of file that a running node reads. */
export type ReadFile = "log" | "snapshot" | "scratch";

/** All kinds of files. */
export const READ_FILES: readonly ReadFile[] = ["log", "snapshot", "scratch"];

/** A read of the data directory that has failed. The node goes on. */
export interface ReadFailure {
  /** The kind of file. */
  readonly file: ReadFile;
  /** The error of the read, or the check that its bytes have failed. */
  readonly reason: string;
  /** False if the error says nothing about the disk, such as too many open files. */
  readonly isDamage: boolean;
}

/** Is called for failed reads, at growing intervals. */
type ReportFailure = (failure: ReadFailure) => void;

/** How long the status of a node shows that a read has found damage. */
const DAMAGE_REPORT_MS = 86_400_000;

/** How long a stop waits for pending reads. They change nothing, so it may leave them behind. */
const STOP_WAIT_MS_MAX = 1_000;

/** Tracks the reads of one kind of file. */
export class FileReads {
  /** The number of reads that have found damage. */
  damagedCount = 0;
  readonly #file: ReadFile;
  readonly #clock: Clock;
  readonly #report: ReportFailure;
  /** The numbers of the pending reads, oldest first. */
  readonly #pending = new Set<number>();
  readonly #throttles = { damage: new LogThrottle(), other: new LogThrottle() };
  #begunCount = 0;
  #lastDamage: { readonly reason: string; readonly atMs: number } | null = null;

  constructor(file: ReadFile, clock: Clock, report: ReportFailure) {
    this.#file = file;
    this.#clock = clock;
    this.#report = report;
  }

  /** The number of the read that has been pending longest; null if none is. */
  get oldest(): number | null {
    return this.#pending.values().next().value ?? null;
  }

  /** The recent damage, as an item of the node's host status; null if there is none. */
  get damage(): NonNullable<HostJson["damagedReads"]>[number] | null {
    if (this.#lastDamage === null) return null;
    const { reason, atMs } = this.#lastDamage;
    const ageMs = Math.round(this.#clock.nowMs() - atMs);
    return ageMs < DAMAGE_REPORT_MS
      ? { file: this.#file, count: this.damagedCount, reason, ageMs }
      : null;
  }

  /** Counts a read as pending until it ends. */
  async track<Result>(read: Promise<Result>): Promise<Result> {
    const number = this.#begunCount++;
    this.#pending.add(number);
    try {
      return await read;
    } finally {
      this.#pending.delete(number);
    }
  }

  /** Reports a failed read. It has found damage unless its error says nothing about the disk. */
  onFailed(reason: string, { isDamage }: { readonly isDamage: boolean }): void {
    const atMs = this.#clock.nowMs();
    if (isDamage) {
      this.damagedCount++;
      this.#lastDamage = { reason, atMs };
    }
    if (!this.#throttles[isDamage ? "damage" : "other"].isDue(atMs)) return;
    this.#report({ file: this.#file, reason, isDamage });
  }
}

/** The reads of each kind of file. */
export type DiskReads = Readonly<Record<ReadFile, FileReads>>;

/** Creates the trackers of a node. */
export function createDiskReads(clock: Clock, report: ReportFailure): DiskReads {
  return {
    log: new FileReads("log", clock, report),
    snapshot: new FileReads("snapshot", clock, report),
    scratch: new FileReads("scratch", clock, report),
  };
}

/** Waits for the reads that a stop has found pending, unless they hang. */
export async function waitBrieflyForReads(clock: Clock, reads: Promise<unknown>): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const timer = clock.setTimer(STOP_WAIT_MS_MAX, resolve);
  await Promise.race([reads, promise]).finally(() => timer.cancel());
}
