// Divides a quota between live data and history. History yields to live data, down to a reserve that
// keeps watches going.

import type { MemoryJson } from "../../api/memory.ts";
import { type MemoryUsage, usedBytesOf } from "./usage.ts";

/** The least and the largest part of a quota that history may take. */
const HISTORY_PART_MIN = 1 / 32;
const HISTORY_PART_MAX = 1 / 4;

/** The part of a quota from which live data cause warnings. */
export const HIGH_PART = 0.8;

/** The largest part of a quota that replies count for. */
const REPLIES_PART_MAX = 1 / 4;

/**
 * Returns the memory that no compaction frees. The newest reply is cached even if it exceeds its budget.
 * That excess does not count: nobody could delete it from a store that it has filled.
 */
export function liveBytesOf(usage: MemoryUsage, quotaBytes: number): number {
  const { records, replies, leases, auth } = usage;
  return records + leases + auth + Math.min(replies, quotaBytes * REPLIES_PART_MAX);
}

/** Returns the bytes by which live data may grow. A store with 0 or less is full. */
export function freeBytesOf(usage: MemoryUsage, quotaBytes: number): number {
  return quotaBytes * (1 - HISTORY_PART_MIN) - liveBytesOf(usage, quotaBytes);
}

/** Returns the size above which the leader compacts the history: half of what live data leave. */
export function historyBytesMaxOf(usage: MemoryUsage, quotaBytes: number): number {
  const bytes = Math.min(
    (quotaBytes - liveBytesOf(usage, quotaBytes)) / 2,
    quotaBytes * HISTORY_PART_MAX,
  );
  return Math.max(bytes, quotaBytes * HISTORY_PART_MIN);
}

/**
 * Returns a quota under which an existing store keeps working: the given one, unless the store would be
 * nearly full. Otherwise the store takes two thirds of it, so that replies alone cannot fill it.
 */
export function quotaKeeping(usage: MemoryUsage, quotaBytes: number): number {
  const liveBytes = liveBytesOf(usage, quotaBytes);
  return liveBytes < quotaBytes * HIGH_PART ? quotaBytes : Math.ceil(1.5 * liveBytes / MIB) * MIB;
}

const MIB = 2 ** 20;

/** Returns the memory of a store as operators see it. */
export function memoryJsonOf(usage: MemoryUsage, quotaBytes: number): MemoryJson {
  const liveBytes = liveBytesOf(usage, quotaBytes);
  const isHigh = liveBytes >= quotaBytes * HIGH_PART;
  const level = freeBytesOf(usage, quotaBytes) <= 0 ? "full" : isHigh ? "high" : "ok";
  const { history: historyBytes, leases: leaseBytes } = usage;
  return { usedBytes: usedBytesOf(usage), historyBytes, leaseBytes, quotaBytes, level };
}
