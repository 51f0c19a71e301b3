// Tells the operator when the store nears its quota, reaches it, or has room again.

import type { MemoryJson } from "@raftkv/core/api";
import type { NodeEvent } from "./node_events.ts";

/** The time for which a level must stay away before a lower one is reported. A store may hover at a limit. */
const CALM_MS = 10_000;

/** A revision of this age may be one of many that the node applies again, after a start or an outage. */
const PAST_MS = 10_000;
/** The time for which the memory must then stay the same before a higher level is reported. */
const SETTLE_MS = 1_000;

const RANKS = { ok: 0, high: 1, full: 2 } as const;

/** Turns changes of the level into events. */
export class MemoryObserver {
  #level: MemoryJson["level"] = "ok";
  #seenMs = 0;
  #past = { usedBytes: 0, sinceMs: 0 };
  readonly #revisionAgeMs: () => number;

  /** @param revisionAgeMs Returns the age of the last applied revision. */
  constructor(revisionAgeMs: () => number) {
    this.#revisionAgeMs = revisionAgeMs;
  }

  /** Returns the event that the present memory causes, or null. */
  observe({ level, usedBytes, quotaBytes }: MemoryJson, nowMs: number): NodeEvent | null {
    if (RANKS[level] < RANKS[this.#level] && nowMs < this.#seenMs + CALM_MS) return null;
    if (RANKS[level] > RANKS[this.#level] && this.#revisionAgeMs() > PAST_MS) {
      if (usedBytes !== this.#past.usedBytes) this.#past = { usedBytes, sinceMs: nowMs };
      if (nowMs < this.#past.sinceMs + SETTLE_MS) return null;
    }
    this.#seenMs = nowMs;
    if (level === this.#level) return null;
    this.#level = level;
    return { kind: `memory_${level}`, usedBytes, quotaBytes };
  }
}
