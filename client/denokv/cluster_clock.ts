// The date of a majority of the nodes, as a client estimates it. All deadlines follow it, so that one wrong
// clock neither rushes nor parks a message, nor ends a key early.

import type { Timers } from "@raftkv/client";
import { wallClockMsOf } from "@raftkv/client/runtime";
import { CLOCK_SKEW_MS_MAX } from "@raftkv/core/api";

/** The two local clocks at one moment. */
interface ClockReading {
  readonly monotonicMs: number;
  readonly localMs: number;
}

/** How long a node's date is relied on. The local clock drifts, and those of the nodes may be corrected. */
const VALID_MS = 60_000;

/** The local date, corrected by as little as the dates in the responses prove necessary. */
export class ClusterClock {
  /** Whether anything has needed the date. Until then, responses need not adjust it. */
  isUsed = false;
  readonly #timers: Timers;
  readonly #ask: () => Promise<number | undefined>;
  #offsetMs = 0;
  /** When a node last responded. */
  #heard: ClockReading | null = null;
  #asking: Promise<void> | undefined;
  #lastMs = -Infinity;

  /** @param ask Resolves to the date of a majority, if the node gives one. */
  constructor(timers: Timers, ask: () => Promise<number | undefined>) {
    this.#timers = timers;
    this.#ask = ask;
  }

  /** Returns milliseconds since 1970. A small correction never takes it back, so messages keep their order. */
  dateMs(): number {
    const dateMs = Math.floor(wallClockMsOf(this.#timers) + this.#offsetMs);
    const isSmallStepBack = dateMs < this.#lastMs && this.#lastMs - dateMs <= CLOCK_SKEW_MS_MAX;
    return this.#lastMs = isSmallStepBack ? this.#lastMs : dateMs;
  }

  /** Returns undefined if `dateMs` is reliable. Otherwise it asks a node, and resolves once it is. */
  learn(): Promise<void> | undefined {
    this.isUsed = true;
    if (this.#asking !== undefined) return this.#asking;
    const [heard, sent] = [this.#heard, this.reading()];
    const isRecent = heard !== null && sent.monotonicMs - heard.monotonicMs < VALID_MS;
    if (isRecent && !haveJumpedApart(heard, sent)) return undefined;
    return this.#asking = this.#ask().then((dateMs) => this.adjust(dateMs, sent))
      .finally(() => this.#asking = undefined);
  }

  /** Reads the local clocks. */
  reading(): ClockReading {
    return { monotonicMs: this.#timers.nowMs(), localMs: wallClockMsOf(this.#timers) };
  }

  /** Takes the date of a response, which the node has read at some moment since the request was sent. */
  adjust(dateMs: number | undefined, sent: ClockReading): void {
    const now = this.reading();
    // After a suspend, the response may be of any age.
    if (haveJumpedApart(sent, now)) return;
    this.#heard = now;
    if (dateMs === undefined) return;
    const leastMs = dateMs - now.localMs;
    const greatestMs = leastMs + Math.ceil(now.monotonicMs - sent.monotonicMs) + 1;
    this.#offsetMs = Math.min(Math.max(this.#offsetMs, leastMs), greatestMs);
  }
}

/** Whether the local date has been set between two readings, or the machine was suspended. */
function haveJumpedApart(first: ClockReading, second: ClockReading): boolean {
  const elapsedMs = second.monotonicMs - first.monotonicMs;
  return Math.abs(second.localMs - first.localMs - elapsedMs) > CLOCK_SKEW_MS_MAX;
}
