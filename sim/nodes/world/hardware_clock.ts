// The clock of a simulated machine. A node reads it and sets timers through `mount`. Faults may set
// it to a wrong date, and make it run fast or slow. "True" time is the simulator's own.

import type { Clock } from "@raftkv/server";
import type { Process } from "./process.ts";

/** The most by which the rate of a clock differs from 1. */
export const DRIFT_MAX = 0.02;

/** The shortest delay of a timer, as in the real runtime. */
const TIMER_MS_MIN = 1;

/** The clock of one simulated machine. Its date offset and rate survive the machine's processes. */
export class HardwareClock {
  /** The amount by which a fault has set the date ahead. It is negative if the date is behind. */
  aheadMs = 0;
  /** The milliseconds by which the monotonic clock advances in one true millisecond. */
  rate = 1;

  /** Resets the date and the rate to their correct values. */
  correct(): void {
    this.aheadMs = 0;
    this.rate = 1;
  }

  /** Returns the clock of one process. Its date is off by `errorMs`, in addition to `aheadMs`. */
  mount(process: Process, errorMs: number): Clock {
    const dateAt = (trueMs: number) => process.startDateMs + errorMs + this.aheadMs + trueMs;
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
