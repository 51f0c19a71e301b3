/**
 * Tells the operator when the store nears its quota, reaches it, or has room again.
 *
 * @module
 */

import type { MemoryJson } from "@raftkv/core/api";
import type { NodeEvent } from "./node_events.ts";

/** The time for which a level must stay away before a lower one is reported. A store may hover at a limit. */
const CALM_MS = 10_000;

const RANKS = { ok: 0, high: 1, full: 2 } as const;

/** Turns changes of the level into events. */
export class MemoryObserver {
  #level: MemoryJson["level"] = "ok";
  #seenMs = 0;

  /** Returns the event that the present memory causes, or null. */
  observe({ level, usedBytes, quotaBytes }: MemoryJson, nowMs: number): NodeEvent | null {
    if (RANKS[level] < RANKS[this.#level] && nowMs < this.#seenMs + CALM_MS) return null;
    this.#seenMs = nowMs;
    if (level === this.#level) return null;
    this.#level = level;
    return { kind: `memory_${level}`, usedBytes, quotaBytes };
  }
}
