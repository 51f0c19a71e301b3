// Divides the memory quota between live data and history. As live data grows, the history's share
// shrinks, down to a reserve that keeps watches working.

import type { MemoryJson } from "../../api/json.ts";
import { type MemoryUsage, usedBytesOf } from "./usage.ts";

/** The smallest and the largest fraction of the quota that is allowed for history. */
const HISTORY_FRACTION_MIN = 1 / 32;
const HISTORY_FRACTION_MAX = 1 / 4;

/**
 * Once live data reaches this fraction of the quota, the memory level is `high` and operators are
 * warned.
 */
export const HIGH_USAGE_FRACTION = 0.8;

/** Cached replies count as live data only up to this fraction of the quota. */
const REPLIES_FRACTION_MAX = 1 / 4;

/**
 * Returns the memory of live data, which no compaction frees. Cached replies count only up to a
 * quarter of the quota. They can exceed that, because the newest reply is always cached, and users
 * could not delete it if it filled the store.
 */
export function liveBytesOf(usage: MemoryUsage, quotaBytes: number): number {
  const { records, replies, leases, auth } = usage;
  return records + leases + auth + Math.min(replies, quotaBytes * REPLIES_FRACTION_MAX);
}

/** Returns the bytes by which live data may grow. A store with 0 or less is full. */
export function liveHeadroomBytesOf(usage: MemoryUsage, quotaBytes: number): number {
  return quotaBytes * (1 - HISTORY_FRACTION_MIN) - liveBytesOf(usage, quotaBytes);
}

/**
 * Returns the size above which the leader compacts the history: half of the quota that live data
 * leaves free, but between 1/32 and 1/4 of the whole quota.
 */
export function historyBytesMaxOf(usage: MemoryUsage, quotaBytes: number): number {
  const bytes = Math.min(
    (quotaBytes - liveBytesOf(usage, quotaBytes)) / 2,
    quotaBytes * HISTORY_FRACTION_MAX,
  );
  return Math.max(bytes, quotaBytes * HISTORY_FRACTION_MIN);
}

/**
 * Returns a quota under which an existing store keeps working. That is `quotaBytes`, unless live
 * data would fill 80 % of it or more. Then it is 1.5 times the live data, rounded up to whole MiB,
 * so that cached replies alone cannot fill the store.
 */
export function quotaForExistingStore(usage: MemoryUsage, quotaBytes: number): number {
  const liveBytes = liveBytesOf(usage, quotaBytes);
  return liveBytes < quotaBytes * HIGH_USAGE_FRACTION
    ? quotaBytes
    : Math.ceil(1.5 * liveBytes / MIB) * MIB;
}

const MIB = 2 ** 20;

/**
 * Returns a store's memory use, quota and level (`ok`, `high` or `full`) in the JSON form of the
 * API.
 */
export function memoryJsonOf(usage: MemoryUsage, quotaBytes: number): MemoryJson {
  const liveBytes = liveBytesOf(usage, quotaBytes);
  const isHigh = liveBytes >= quotaBytes * HIGH_USAGE_FRACTION;
  const level = liveHeadroomBytesOf(usage, quotaBytes) <= 0 ? "full" : isHigh ? "high" : "ok";
  const { history: historyBytes, leases: leaseBytes } = usage;
  return { usedBytes: usedBytesOf(usage), historyBytes, leaseBytes, quotaBytes, level };
}
