// The clock of a machine, which may be set to a wrong date and may run fast or slow.

import type { Clock } from "@raftkv/server/internal";
import { WALL_AT_START_MS } from "@raftkv/sim/internal";
import type { Process } from "./process.ts";

/** The most by which the rate of a clock differs from 1. */
export const DRIFT_MAX = 0.02;

/** No timer of the runtime rings sooner. */
const TIMER_MS_MIN = 1;

/** A clock that outlives the processes of its machine. */
export class HardwareClock {
  /** The error of the date that a fault has caused. */
  aheadMs = 0;
  /** The monotonic milliseconds that pass in a true one. */
  rate = 1;

  /** Ends its faults. */
  correct(): void {
    this.aheadMs = 0;
    this.rate = 1;
  }

  /** Returns the clock as a process sees it. Its date is off by a further `errorMs`. */
  mount(process: Process, errorMs: number): Clock {
    const dateAt = (trueMs: number) => WALL_AT_START_MS + errorMs + this.aheadMs + trueMs;
    let readMs = process.nowMs();
    let monotonicMs = 0;
    return {
      nowMs: () => {
        const trueMs = process.nowMs();
        monotonicMs += (trueMs - readMs) * this.rate;
        readMs = trueMs;
        return monotonicMs;
      },
      dateMs: () => Math.floor(dateAt(process.nowMs())),
      originMs: dateAt(readMs),
      setTimer: (delayMs, ring) => ({
        cancel: process.after(Math.max(TIMER_MS_MIN, delayMs) / this.rate, ring),
        keepAlive: () => {},
      }),
    };
  }
}
