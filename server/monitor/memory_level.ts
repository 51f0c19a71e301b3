// Tells the operator when the store nears its quota, reaches it, or has free space again.

import type { MemoryJson } from "@raftkv/core/api";
import type { NodeEvent } from "./node_events.ts";

/**
 * How long memory use must stay below the reported level before a lower level is reported, since a
 * store may hover around a limit.
 */
const LEVEL_DROP_DELAY_MS = 10_000;

/**
 * If the last applied revision is older than this, the node may be replaying its log after a start
 * or an outage, so its memory use may not be current.
 */
const REVISION_AGE_SUGGESTING_REPLAY_MS = 10_000;
/**
 * While the node may be replaying its log, its memory use must stay unchanged for this long before
 * a higher level is reported.
 */
const REPLAY_STABLE_MEMORY_MS_MIN = 1_000;

const MEMORY_LEVEL_RANKS = { ok: 0, high: 1, full: 2 } as const;

/**
 * Emits an event when the store's memory level changes between ok, high and full, without flapping.
 */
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
    if (
      MEMORY_LEVEL_RANKS[level] < MEMORY_LEVEL_RANKS[this.#level] &&
      nowMs < this.#seenMs + LEVEL_DROP_DELAY_MS
    ) {
      return null;
    }
    if (
      MEMORY_LEVEL_RANKS[level] > MEMORY_LEVEL_RANKS[this.#level] &&
      this.#revisionAgeMs() > REVISION_AGE_SUGGESTING_REPLAY_MS
    ) {
      if (usedBytes !== this.#past.usedBytes) this.#past = { usedBytes, sinceMs: nowMs };
      if (nowMs < this.#past.sinceMs + REPLAY_STABLE_MEMORY_MS_MIN) return null;
    }
    this.#seenMs = nowMs;
    if (level === this.#level) return null;
    this.#level = level;
    return { kind: `memory_${level}`, usedBytes, quotaBytes };
  }
}
