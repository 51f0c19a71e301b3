/**
 * Divides a quota between live data and history. History yields to live data, down to a reserve that
 * keeps watches going.
 *
 * @module
 */

import type { MemoryJson } from "../../api/memory.ts";
import { liveBytesOf, type MemoryUsage } from "./usage.ts";

/** The least and the largest part of a quota that history may take. */
const HISTORY_PART_MIN = 1 / 32;
const HISTORY_PART_MAX = 1 / 4;

/** The part of a quota from which live data cause warnings. */
const HIGH_PART = 0.8;

/** Returns the bytes by which live data may grow. A store with 0 or less is full. */
export function freeBytesOf(usage: MemoryUsage, quotaBytes: number): number {
  return quotaBytes * (1 - HISTORY_PART_MIN) - liveBytesOf(usage);
}

/** Returns the size above which the leader compacts the history: half of what live data leave. */
export function historyBytesMaxOf(usage: MemoryUsage, quotaBytes: number): number {
  const bytes = Math.min((quotaBytes - liveBytesOf(usage)) / 2, quotaBytes * HISTORY_PART_MAX);
  return Math.max(bytes, quotaBytes * HISTORY_PART_MIN);
}

/** Returns the memory of a store as operators see it. */
export function memoryJsonOf(usage: MemoryUsage, quotaBytes: number): MemoryJson {
  const liveBytes = liveBytesOf(usage);
  const isHigh = liveBytes >= quotaBytes * HIGH_PART;
  const level = freeBytesOf(usage, quotaBytes) <= 0 ? "full" : isHigh ? "high" : "ok";
  return { usedBytes: liveBytes + usage.history, historyBytes: usage.history, quotaBytes, level };
}
