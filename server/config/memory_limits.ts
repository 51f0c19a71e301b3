/**
 * Finds the memory that this process may use, and the allowance and quota that fit into it.
 *
 * @module
 */

import { BUDGET_BYTES_MIN } from "../flow/limits.ts";
import type { MemoryLimits } from "../host/host.ts";

export { readMemoryLimits } from "../host/system_resources.ts";
export type { MemoryLimits };

const MIB = 2 ** 20;

/** The memory of a node beside its store: the runtime, and small requests on their way. */
const BASE_BYTES = 256 * MIB;

/** The copies of a store that must fit: itself, a snapshot that is installed, garbage, and the log. */
const MEMORY_TIMES = 4;

/** The further copies that backups keep alive: two for slow downloads (../flow/pins.ts), one for the schedule. */
const BACKUP_TIMES = 3;

/** The base and the copies of a store in the heap, which does not hold the log. Its limit includes the young generation. */
const HEAP_BASE_BYTES = 128 * MIB;
const HEAP_TIMES = 3;

/** The copies of a large request: as bytes, text, value, command, message and record, and their garbage. */
const ALLOWANCE_TIMES = 8;

/** The buffers that V8 lets pile up before it collects them. */
const GARBAGE_BYTES = 64 * MIB;

/** Requests get a third of the memory above this size. */
const MEMORY_BYTES_MIN = 512 * MIB;
const MEMORY_PER_ALLOWANCE = 3 * ALLOWANCE_TIMES;

/**
 * Beside a store up to this size, the runtime and a burst take less than the rule reserves for them. The
 * storms of `deno task bench memory` check both figures.
 */
const SMALL_STORE_BYTES_MAX = 32 * MIB;
const SMALL_BASE_BYTES = 384 * MIB;

const QUOTA_BYTES_MIN = 8 * MIB;

/** Returns the bytes of large requests that a node with this memory works on at a time, in whole MiB. */
export function allowanceWithin(memoryBytes: number): number {
  const bytes = Math.floor((memoryBytes - MEMORY_BYTES_MIN) / MEMORY_PER_ALLOWANCE / MIB) * MIB;
  return Math.min(Math.max(BUDGET_BYTES_MIN, bytes), BUDGET_BYTES_MAX);
}

/** Returns the largest quota that fits into both limits, in whole MiB. */
export function quotaWithin({ memoryBytes, heapBytes }: MemoryLimits): number {
  const storeBytes = Math.max(
    (memoryBytes - residentBytesMaxOf(0, allowanceWithin(memoryBytes))) / MEMORY_TIMES,
    Math.min((memoryBytes - SMALL_BASE_BYTES) / MEMORY_TIMES, SMALL_STORE_BYTES_MAX),
  );
  const bytes = Math.min(storeBytes, (heapBytes - HEAP_BASE_BYTES) / HEAP_TIMES);
  return Math.max(QUOTA_BYTES_MIN, Math.floor(bytes / MIB) * MIB);
}

/**
 * Returns the resident memory that the manual allows a node whose store has this size.
 *
 * @param allowanceBytes The allowance of the node, if its load has bursts of large requests.
 * @param options `hasBackups` says that backups run while the store is overwritten quickly.
 */
export function residentBytesMaxOf(
  storeBytes: number,
  allowanceBytes = 0,
  { hasBackups = false }: { readonly hasBackups?: boolean } = {},
): number {
  const burstBytes = allowanceBytes === 0 ? 0 : GARBAGE_BYTES + ALLOWANCE_TIMES * allowanceBytes;
  return BASE_BYTES + (MEMORY_TIMES + (hasBackups ? BACKUP_TIMES : 0)) * storeBytes + burstBytes;
}

/** The budget of a node with plenty of memory. */
export const BUDGET_BYTES_MAX = 268_435_456;
