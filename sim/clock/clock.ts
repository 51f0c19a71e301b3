// The clocks of a simulated node: a monotonic one, which runs a little too fast or too slow, a system
// clock, which may be set, and the wall clock of entries, which a start reads from the system clock.

import type { Instant } from "@raftkv/core/raft";
import type { EventQueue } from "./event_queue.ts";

/** Time of the wall clocks when a simulation begins, in milliseconds since 1970. */
export const WALL_AT_START_MS: number = 1_700_000_000_000;

/** A node's clocks, which run at a rate of their own beside the simulation's time. */
export class NodeClock {
  readonly #queue: EventQueue;
  #rate = 1;
  #anchor = { trueMs: 0, ownMs: 0 };
  #wallAheadMs = 0;
  #wasPut = false;
  /** The errors of the system clock, each with the true time at which it began. */
  readonly #settings = [{ sinceMs: 0, aheadMs: 0 }];

  /** Creates clocks that show the true time. */
  constructor(queue: EventQueue) {
    this.#queue = queue;
  }

  /** Milliseconds of the monotonic clock, which starts again with every run of the node. */
  get monotonicMs(): number {
    const { trueMs, ownMs } = this.#anchor;
    return ownMs + (this.#queue.nowMs - trueMs) * this.#rate;
  }

  /** The milliseconds that the node's clock counts in one true millisecond. */
  get rate(): number {
    return this.#rate;
  }

  /** Runs at another rate from now on. */
  set rate(rate: number) {
    this.#anchor = { trueMs: this.#queue.nowMs, ownMs: this.monotonicMs };
    this.#rate = rate;
  }

  get #systemAheadMs(): number {
    return this.#settings.at(-1)!.aheadMs;
  }

  /** All clocks, as the node reads them. */
  now(): Instant {
    const dateMs = WALL_AT_START_MS + this.#queue.nowMs;
    return {
      monotonicMs: this.monotonicMs,
      wallMs: Math.floor(dateMs + this.#wallAheadMs),
      systemMs: Math.floor(dateMs + this.#systemAheadMs),
    };
  }

  /** Restarts the monotonic clock from another value, as the start of a machine does. */
  restart(ownMs: number): void {
    this.#anchor = { trueMs: this.#queue.nowMs, ownMs };
    this.#wallAheadMs = this.#systemAheadMs;
  }

  /** Whether the clock on the wall has never jumped while the node ran. */
  get isWallRight(): boolean {
    return !this.#wasPut;
  }

  /** Puts the wall clock and the system clock forward, or back if negative. */
  jumpWall(byMs: number): void {
    this.#wasPut = true;
    this.#wallAheadMs += byMs;
    this.setSystem(this.#systemAheadMs + byMs);
  }

  /** Sets the system clock ahead of true time, or behind it if negative. */
  setSystem(aheadMs: number): void {
    this.#settings.push({ sinceMs: this.#queue.nowMs, aheadMs });
  }

  /** Returns the latest date that the system clock showed between two true times. */
  latestSystemMs(fromMs: number, toMs: number): number {
    return this.#settings.reduce((latestMs, { sinceMs, aheadMs }, at) => {
      const untilMs = Math.min(toMs, this.#settings[at + 1]?.sinceMs ?? Infinity);
      const overlaps = untilMs >= Math.max(fromMs, sinceMs);
      return overlaps ? Math.max(latestMs, WALL_AT_START_MS + untilMs + aheadMs) : latestMs;
    }, -Infinity);
  }

  /** True milliseconds until the monotonic clock shows `ownMs`. */
  trueMsUntil(ownMs: number): number {
    return (ownMs - this.monotonicMs) / this.#rate;
  }
}
