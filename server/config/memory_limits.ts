/**
 * Finds the memory that this process may use, and derives two limits from it: the quota of the
 * store, and the allowance, which is the total size of the large requests in progress.
 *
 * @module
 */

import { BUDGET_BYTES_MIN } from "../flow/limits.ts";
import type { MemoryLimits } from "../host/host.ts";

export { readMemoryLimits } from "../host/system_resources.ts";
export type { MemoryLimits };

const MIB = 2 ** 20;

/** The memory that a node needs in addition to its store: the runtime, and small requests in flight. */
const RUNTIME_BASE_BYTES = 256 * MIB;

/**
 * The memory that a store needs, as a multiple of its size: once each for the store, a snapshot
 * being installed, garbage, and the log.
 */
const MEMORY_PER_STORE_BYTE = 4;

/**
 * The extra copies of the store that backups can keep in memory: two for slow downloads
 * (../flow/pins.ts), and one for a scheduled backup.
 */
const STORE_COPIES_FOR_BACKUPS = 3;

/**
 * The counterparts of `RUNTIME_BASE_BYTES` and (below) `MEMORY_PER_STORE_BYTE` for V8's heap, which
 * does not hold the log. The heap limit includes the young generation.
 */
const HEAP_BASE_BYTES = 128 * MIB;
const HEAP_PER_STORE_BYTE = 3;

/**
 * The memory that a large request needs, as a multiple of its size. It is copied as bytes, text,
 * value, command, message and log record, and these leave garbage.
 */
const MEMORY_PER_REQUEST_BYTE = 8;

/** The buffers that V8 lets pile up before it collects them. */
const UNCOLLECTED_BUFFER_BYTES = 64 * MIB;

/** Large requests may use a third of the memory that the node has beyond this size. */
const BYTES_EXCLUDED_FROM_BUDGET = 512 * MIB;
const MEMORY_PER_REQUEST_BUDGET_BYTE = 3 * MEMORY_PER_REQUEST_BYTE;

/**
 * With a store up to this size, the runtime and a burst of requests fit in `SMALL_STORE_OVERHEAD_BYTES`,
 * which is less than `residentBytesMaxOf` reserves for them. The overload runs of
 * `deno task bench memory` check both figures.
 */
const SMALL_STORE_BYTES_MAX = 32 * MIB;
const SMALL_STORE_OVERHEAD_BYTES = 384 * MIB;

const DERIVED_QUOTA_BYTES_MIN = 8 * MIB;

/**
 * Returns the allowance of a node with this much memory: the total size of the large requests that
 * it processes at a time. The result is in bytes, and is a multiple of 1 MiB.
 */
export function allowanceWithin(memoryBytes: number): number {
  const bytes =
    Math.floor((memoryBytes - BYTES_EXCLUDED_FROM_BUDGET) / MEMORY_PER_REQUEST_BUDGET_BYTE / MIB) *
    MIB;
  return Math.min(Math.max(BUDGET_BYTES_MIN, bytes), BUDGET_BYTES_MAX);
}

/**
 * Returns the largest quota that fits both the memory limit and the heap limit, but at least 8 MiB.
 * The result is in bytes, and is a multiple of 1 MiB.
 */
export function quotaWithin({ memoryBytes, heapBytes }: MemoryLimits): number {
  const storeBytes = Math.max(
    (memoryBytes - residentBytesMaxOf(0, allowanceWithin(memoryBytes))) / MEMORY_PER_STORE_BYTE,
    Math.min(
      (memoryBytes - SMALL_STORE_OVERHEAD_BYTES) / MEMORY_PER_STORE_BYTE,
      SMALL_STORE_BYTES_MAX,
    ),
  );
  const bytes = Math.min(storeBytes, (heapBytes - HEAP_BASE_BYTES) / HEAP_PER_STORE_BYTE);
  return Math.max(DERIVED_QUOTA_BYTES_MIN, Math.floor(bytes / MIB) * MIB);
}

/**
 * Returns the upper bound that the manual gives for the resident memory of a node with a store of
 * this size.
 *
 * @param allowanceBytes The allowance of the node, if its load has bursts of large requests.
 * @param options `hasBackups` says that backups run while the store is overwritten quickly.
 */
export function residentBytesMaxOf(
  storeBytes: number,
  allowanceBytes = 0,
  { hasBackups = false }: { readonly hasBackups?: boolean } = {},
): number {
  const burstBytes = allowanceBytes === 0
    ? 0
    : UNCOLLECTED_BUFFER_BYTES + MEMORY_PER_REQUEST_BYTE * allowanceBytes;
  return RUNTIME_BASE_BYTES +
    (MEMORY_PER_STORE_BYTE + (hasBackups ? STORE_COPIES_FOR_BACKUPS : 0)) * storeBytes + burstBytes;
}

/** The upper limit of {@linkcode allowanceWithin}, however much memory a node has. */
export const BUDGET_BYTES_MAX = 268_435_456;
