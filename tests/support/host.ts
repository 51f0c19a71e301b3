// Hosts for tests of a part of a node.

import type { Clock, Host, Timer } from "../../server/host/host.ts";
import { systemHost } from "../../server/host/system_host.ts";

/** Returns the system's host, with some members of its clock replaced. */
export function hostWithClock(changes: Partial<Clock>): Host {
  return { ...systemHost, clock: { ...systemHost.clock, ...changes } };
}

/** A clock that stands still until the test advances it. */
export class ManualClock implements Clock {
  readonly originMs = Date.UTC(2030, 0, 1);
  readonly #timers = new Set<{ readonly atMs: number; readonly ring: () => void }>();
  #nowMs = 0;

  /** The number of timers that have neither rung nor been cancelled. */
  get timerCount(): number {
    return this.#timers.size;
  }

  nowMs(): number {
    return this.#nowMs;
  }

  dateMs(): number {
    return this.originMs + Math.floor(this.#nowMs);
  }

  setTimer(delayMs: number, ring: () => void): Timer {
    const timer = { atMs: this.#nowMs + Math.max(0, delayMs), ring };
    this.#timers.add(timer);
    return { cancel: () => void this.#timers.delete(timer), keepAlive() {} };
  }

  /** Lets time pass, and rings the timers that are due in their order. */
  advance(ms: number): void {
    const endMs = this.#nowMs + ms;
    for (;;) {
      const [next] = [...this.#timers].sort((a, b) => a.atMs - b.atMs);
      if (next === undefined || next.atMs > endMs) break;
      this.#timers.delete(next);
      this.#nowMs = next.atMs;
      next.ring();
    }
    this.#nowMs = endMs;
  }
}
