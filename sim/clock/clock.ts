// The clocks that a simulated node reads, and that faults make wrong. "True time" is the virtual
// time of the event queue. A node reads three clocks:
//
// - The monotonic clock drives timeouts. A fault can make it run fast or slow.
// - The system clock shows the date. A fault can set it at any time.
// - The wall clock gives the date that a leader writes into log entries. It is copied from the
//   system clock when the node starts, and ignores later settings of the system clock. Only
//   `jumpWall` makes it jump while the node runs.

import type { Instant } from "@raftkv/core/raft";
import type { EventQueue } from "./event_queue.ts";

/**
 * The date that the nodes' wall clocks show when a simulation begins, in milliseconds since 1970.
 */
export const SIMULATION_START_DATE_MS: number = 1_700_000_000_000;

/** The monotonic, system and wall clocks of one node, each of which can deviate from true time. */
export class NodeClock {
  readonly #queue: EventQueue;
  #rate = 1;
  #anchor = { trueMs: 0, ownMs: 0 };
  #wallAheadMs = 0;
  #hasWallJumped = false;
  /**
   * Each offset from true (virtual) time that the system clock was given, and when it was given.
   */
  readonly #systemOffsets = [{ sinceMs: 0, aheadMs: 0 }];

  /** Creates clocks that show the true time. */
  constructor(queue: EventQueue) {
    this.#queue = queue;
  }

  /** The reading of the monotonic clock, in milliseconds. It is reset each time the node starts. */
  get monotonicMs(): number {
    const { trueMs, ownMs } = this.#anchor;
    return ownMs + (this.#queue.nowMs - trueMs) * this.#rate;
  }

  /**
   * The speed of the monotonic clock relative to the simulation's virtual time. 1 means no drift.
   */
  get rate(): number {
    return this.#rate;
  }

  /** Changes the rate of the monotonic clock from now on, without a jump. */
  set rate(rate: number) {
    this.#anchor = { trueMs: this.#queue.nowMs, ownMs: this.monotonicMs };
    this.#rate = rate;
  }

  get #systemAheadMs(): number {
    return this.#systemOffsets.at(-1)!.aheadMs;
  }

  /** Returns the current readings of the node's monotonic, wall and system clocks. */
  now(): Instant {
    const dateMs = SIMULATION_START_DATE_MS + this.#queue.nowMs;
    return {
      monotonicMs: this.monotonicMs,
      wallMs: Math.floor(dateMs + this.#wallAheadMs),
      systemMs: Math.floor(dateMs + this.#systemAheadMs),
    };
  }

  /**
   * Resets the monotonic clock to `ownMs`, and the wall clock to the system clock, as at a boot.
   */
  restart(ownMs: number): void {
    this.#anchor = { trueMs: this.#queue.nowMs, ownMs };
    this.#wallAheadMs = this.#systemAheadMs;
  }

  /** Whether {@linkcode NodeClock.jumpWall} was never called. */
  get isWallRight(): boolean {
    return !this.#hasWallJumped;
  }

  /** Moves the wall clock and the system clock forward, or back if `byMs` is negative. */
  jumpWall(byMs: number): void {
    this.#hasWallJumped = true;
    this.#wallAheadMs += byMs;
    this.setSystem(this.#systemAheadMs + byMs);
  }

  /**
   * Sets the system clock to `aheadMs` ahead of true time, or behind it if `aheadMs` is negative.
   */
  setSystem(aheadMs: number): void {
    this.#systemOffsets.push({ sinceMs: this.#queue.nowMs, aheadMs });
  }

  /** Returns the latest date that the system clock showed between two true times. */
  latestSystemMs(fromMs: number, toMs: number): number {
    return this.#systemOffsets.reduce((latestMs, { sinceMs, aheadMs }, at) => {
      const untilMs = Math.min(toMs, this.#systemOffsets[at + 1]?.sinceMs ?? Infinity);
      const overlaps = untilMs >= Math.max(fromMs, sinceMs);
      return overlaps ? Math.max(latestMs, SIMULATION_START_DATE_MS + untilMs + aheadMs) : latestMs;
    }, -Infinity);
  }

  /**
   * Returns how many milliseconds of virtual time will pass until the monotonic clock shows
   * `ownMs`.
   */
  trueMsUntil(ownMs: number): number {
    return (ownMs - this.monotonicMs) / this.#rate;
  }
}
