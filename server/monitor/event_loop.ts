// Measures the delay of the event loop: how late the node's timers ring. A node learns of the end of a
// disk operation only in its next turn, so on a busy processor every disk seems slow.
//
// An idle node measures with the timer that its replica loop needs anyway. That one rings too rarely to
// tell what has delayed a single batch, so a second timer runs while a batch is being written.

import type { DiskOperations } from "../flow/disk_operations.ts";
import type { Clock, Timer } from "../host/host.ts";
import { Histogram, type HistogramTotals } from "./prometheus.ts";

/** The interval of the second timer. It grows with the age of the batch, in case the disk hangs. */
const PROBE_INTERVAL_MS = { min: 20, max: 500 };
const BATCH_AGE_TO_INTERVAL_RATIO = 8;

/** Timers are this late on an idle host too, so a shorter delay explains nothing. */
const USUAL_DELAY_MS_MAX = 5;

/**
 * The longest delay during a batch explains this multiple of its time. The thread that syncs may wait
 * for a processor too. A larger margin would hide slow disks, since a timer can miss two turns.
 */
const EXPLAINED_TO_DELAY_RATIO = 1.25;

/** When a timer was set and is due, and for how long writes had blocked the thread by the first. */
interface Deadline {
  readonly setMs: number;
  readonly atMs: number;
  readonly blockedMs: number;
}

/** Records the delays of the event loop, and how much of the time of the log's syncs they explain. */
export class EventLoopMonitor {
  readonly delays = new Histogram();
  readonly #clock: Clock;
  readonly #disk: Pick<DiskOperations, "blockedMs">;
  #batch: { readonly startMs: number; delayMsMax: number } | null = null;
  #probe: { readonly timer: Timer; readonly due: Deadline } | null = null;
  #explainedSyncMs = 0;
  readonly #weighted = { count: 0, sumMs: 0 };
  #isStopped = false;

  constructor(clock: Clock, disk: Pick<DiskOperations, "blockedMs">) {
    this.#clock = clock;
    this.#disk = disk;
  }

  /**
   * The delays so far, each counted once for every millisecond that its timer ran. Many timers ring
   * between two pauses, and one at the end of each, so a plain mean would hide the pauses.
   */
  get weightedDelays(): HistogramTotals {
    return { ...this.#weighted };
  }

  /** The total time of the batches so far that is owed to the event loop, and not to the disk. */
  get explainedSyncMs(): number {
    return this.#explainedSyncMs;
  }

  /** Sets a timer for a monotonic time, or for now if that has passed, and records how late it rings. */
  setTimerAt(atMs: number, ring: () => void): Timer {
    const nowMs = this.#clock.nowMs();
    const delayMs = Math.max(0, atMs - nowMs);
    const due = this.#deadlineOf(nowMs, delayMs);
    return this.#clock.setTimer(delayMs, () => {
      this.#record(due, this.#clock.nowMs());
      ring();
    });
  }

  /**
   * Notes that the write of a batch begins. Batches must not overlap.
   *
   * @param options With `isInBackground`, the measurement does not keep the process alive.
   */
  onBatchStarted(nowMs: number, { isInBackground = false } = {}): void {
    this.#batch = { startMs: nowMs, delayMsMax: 0 };
    if (this.#probe === null) this.#armProbe(nowMs, isInBackground);
  }

  /** Notes that the batch is durable. The timer runs out, which costs less than to cancel it each time. */
  onBatchEnded(nowMs: number): void {
    const { startMs, delayMsMax } = this.#batch!;
    this.#batch = null;
    // The end of a sync may be noticed before a timer that has been due for long.
    const overdueMs = this.#probe === null ? 0 : this.#delayMsOf(this.#probe.due, nowMs);
    const delayMs = Math.max(delayMsMax, overdueMs);
    if (delayMs <= USUAL_DELAY_MS_MAX) return;
    this.#explainedSyncMs += Math.min(nowMs - startMs, EXPLAINED_TO_DELAY_RATIO * delayMs);
  }

  /** Cancels the second timer for good. */
  stop(): void {
    this.#isStopped = true;
    this.#probe?.timer.cancel();
    this.#probe = null;
  }

  #armProbe(nowMs: number, isInBackground: boolean): void {
    if (this.#batch === null || this.#isStopped) return;
    const { min, max } = PROBE_INTERVAL_MS;
    const grownMs = (nowMs - this.#batch.startMs) / BATCH_AGE_TO_INTERVAL_RATIO;
    const intervalMs = Math.min(max, Math.max(min, grownMs));
    const due = this.#deadlineOf(nowMs, intervalMs);
    const timer = this.#clock.setTimer(intervalMs, () => {
      const rungMs = this.#clock.nowMs();
      this.#probe = null;
      this.#record(due, rungMs);
      this.#armProbe(rungMs, isInBackground);
    });
    if (isInBackground) timer.keepAlive(false);
    this.#probe = { timer, due };
  }

  #deadlineOf(setMs: number, delayMs: number): Deadline {
    return { setMs, atMs: setMs + delayMs, blockedMs: this.#disk.blockedMs };
  }

  /** A write that blocks the thread delays the timers too, but that is the fault of the disk. */
  #delayMsOf({ atMs, blockedMs }: Deadline, nowMs: number): number {
    return Math.max(0, nowMs - atMs - (this.#disk.blockedMs - blockedMs));
  }

  #record(due: Deadline, nowMs: number): void {
    const delayMs = this.#delayMsOf(due, nowMs);
    this.delays.observe(delayMs);
    const weight = due.atMs - due.setMs + delayMs;
    this.#weighted.count += weight;
    this.#weighted.sumMs += weight * delayMs;
    const batch = this.#batch;
    if (batch === null) return;
    // The time before the batch began has not delayed it.
    batch.delayMsMax = Math.max(batch.delayMsMax, Math.min(delayMs, nowMs - batch.startMs));
  }
}
