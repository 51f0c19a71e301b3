/**
 * Derives the limits of a node from the memory that its process may use: the quota of the store, the
 * budget of the store and its views, and the allowance, which is the total size of the large requests
 * in progress. `deno task bench memory` checks the figures.
 *
 * @module
 */

import { BUDGET_BYTES_MIN } from "../flow/limits.ts";
import type { StoreMemoryLimits } from "../flow/view_budget.ts";
import type { MemoryLimits } from "../host/host.ts";
import { storeBytesMaxOn } from "./disk_rule.ts";

export { readMemoryLimits } from "../host/system_resources.ts";
export { diskBytesMaxOf } from "./disk_rule.ts";
export type { MemoryLimits };

const MIB = 2 ** 20;

/**
 * The memory that a node needs besides its store and large requests: the runtime, the newest entries
 * of the log, and the garbage that V8 has not collected.
 */
const RUNTIME_BYTES = 192 * MIB;

/** The memory that an embedded node leaves for an app of 100 MiB, and for more garbage without the V8 flags. */
const APP_BYTES = 320 * MIB;

/** The memory that a node leaves to the system, which can also reclaim the pages of the runtime's code. */
const SYSTEM_BYTES = 16 * MIB;

/** The budget of the store and its views, as a multiple of the quota. */
const BUDGET_PER_QUOTA_BYTE = 9 / 8;

/** The same for a node without a scratch file. Its quota is smaller, and leaves room for one view. */
const BUDGET_PER_QUOTA_BYTE_WITHOUT_DISK = 2 * BUDGET_PER_QUOTA_BYTE;

/** By how much views may exceed the budget: a share of it, but at least a few writes of the scratch file. */
const SLACK_SHARE = 1 / 16;
const SLACK_BYTES_MIN = 16 * MIB;

/** The memory for each byte of the quota: the budget, its slack, and the buffers of a snapshot. */
const MEMORY_PER_QUOTA_BYTE = 5 / 4;

/**
 * The memory that a large request needs, as a multiple of its size. It is copied as bytes, text,
 * value, command, message and log record, and these leave garbage.
 */
const MEMORY_PER_REQUEST_BYTE = 8;

/** Large requests may use a third of the memory that the node has beyond this size. */
const BYTES_EXCLUDED_FROM_BUDGET = 512 * MIB;
const MEMORY_PER_REQUEST_BUDGET_BYTE = 3 * MEMORY_PER_REQUEST_BYTE;

/** The upper limit of {@linkcode allowanceWithin}, however much memory a node has. */
export const BUDGET_BYTES_MAX = 268_435_456;

const DERIVED_QUOTA_BYTES_MIN = 8 * MIB;

/** The limits on which a node's default quota depends. */
export interface QuotaLimits extends MemoryLimits {
  /** The size of the data directory's volume; 0 if there is no directory, or the size is unknown. */
  readonly diskBytes: number;
  /** Whether an app shares the process. */
  readonly isEmbedded?: boolean;
}

/**
 * Returns the allowance of a node with this much memory: the total size of the large requests that
 * it processes at a time. The result is in bytes, and is a multiple of 1 MiB.
 */
export function allowanceWithin(memoryBytes: number): number {
  return Math.floor(exactAllowanceWithin(memoryBytes) / MIB) * MIB;
}

function exactAllowanceWithin(memoryBytes: number): number {
  const bytes = (memoryBytes - BYTES_EXCLUDED_FROM_BUDGET) / MEMORY_PER_REQUEST_BUDGET_BYTE;
  return Math.min(Math.max(BUDGET_BYTES_MIN, bytes), BUDGET_BYTES_MAX);
}

/**
 * Returns the default quota in bytes, a multiple of 1 MiB. It is half of the memory, or what a small
 * machine has left. It fits the disk and V8's heap, of which the history may take a part. A small
 * disk lowers it only to the quota of a node without one.
 */
export function quotaWithin(limits: QuotaLimits): number {
  const { memoryBytes, heapBytes, diskBytes, isEmbedded = false } = limits;
  const ownBytes = memoryBytes - (isEmbedded ? APP_BYTES : 0);
  const fittingBytes = Math.min(
    ownBytes / 2,
    (ownBytes - SYSTEM_BYTES - residentBytesMaxOf(0)) / MEMORY_PER_QUOTA_BYTE,
    heapBytes,
    storeBytesMaxOn(diskBytes),
  );
  const bytes = Math.max(fittingBytes, quotaWithoutDisk(limits), DERIVED_QUOTA_BYTES_MIN);
  return Math.floor(bytes / MIB) * MIB;
}

/** Returns the quota of a node that also keeps its snapshots and its log in memory. */
function quotaWithoutDisk({ memoryBytes, heapBytes }: MemoryLimits): number {
  const copiesOfStore = 4;
  // The allowance grows in whole MiB. This line below its steps keeps the quota from falling at each.
  const allowanceBytes = exactAllowanceWithin(memoryBytes - MEMORY_PER_REQUEST_BUDGET_BYTE * MIB);
  const leftBytes = Math.max(
    memoryBytes - 320 * MIB - MEMORY_PER_REQUEST_BYTE * allowanceBytes,
    // Beside a store of up to 32 MiB, the runtime and a burst of requests take less.
    Math.min(memoryBytes - 384 * MIB, copiesOfStore * 32 * MIB),
  );
  return Math.min(leftBytes / copiesOfStore, (heapBytes - 128 * MIB) / 3);
}

/**
 * Returns the manual's rule for the resident memory of a node with a scratch file. It always includes
 * the smallest allowance, which a steady load of writes also uses.
 */
export function residentBytesMaxOf(quotaBytes: number, allowanceBytes = BUDGET_BYTES_MIN): number {
  return RUNTIME_BYTES + MEMORY_PER_QUOTA_BYTE * quotaBytes +
    MEMORY_PER_REQUEST_BYTE * allowanceBytes;
}

/** Returns the memory for a store and its views. */
export function storeMemoryLimitsOf(
  { quotaBytes = Infinity, hasScratchFile = false }: {
    readonly quotaBytes?: number;
    readonly hasScratchFile?: boolean;
  },
): StoreMemoryLimits {
  const budgetBytes = quotaBytes *
    (hasScratchFile ? BUDGET_PER_QUOTA_BYTE : BUDGET_PER_QUOTA_BYTE_WITHOUT_DISK);
  return { budgetBytes, slackBytes: Math.max(SLACK_BYTES_MIN, SLACK_SHARE * budgetBytes) };
}
