/**
 * Finds the memory that this process may use, and the quota that fits into it.
 *
 * @module
 */

import process from "node:process";
import { getHeapStatistics } from "node:v8";

/** The limits of a process. */
export interface MemoryLimits {
  /** The memory of its cgroup or machine. */
  readonly memoryBytes: number;
  /** The limit of V8's heap. */
  readonly heapBytes: number;
}

const MIB = 2 ** 20;

/** The memory of a node beside its store: the runtime, and requests on their way. */
const BASE_BYTES = 256 * MIB;

/** The copies of a store that must fit: itself, a snapshot that is installed, garbage, and the log. */
const MEMORY_TIMES = 4;

/** The same two figures for the heap, which does not hold the log. Its limit includes the young generation. */
const HEAP_BASE_BYTES = 128 * MIB;
const HEAP_TIMES = 3;

const QUOTA_BYTES_MIN = 8 * MIB;

/** V8 limits its heap to a little more than half of the memory that Deno finds in cgroup or machine. */
const MEMORY_PER_HEAP = 1.75;

/** Returns the limits of this process. Without `--allow-sys` it infers the memory from the heap's limit. */
export function readMemoryLimits(): MemoryLimits {
  const heapBytes = getHeapStatistics().heap_size_limit;
  const { state } = Deno.permissions.querySync({ name: "sys", kind: "systemMemoryInfo" });
  const memoryBytes = state === "granted"
    ? Math.min(Deno.systemMemoryInfo().total, process.constrainedMemory() || Infinity)
    : Math.floor(heapBytes * MEMORY_PER_HEAP);
  return { memoryBytes, heapBytes };
}

/** Returns the largest quota that fits into both limits, in whole MiB. */
export function quotaWithin({ memoryBytes, heapBytes }: MemoryLimits): number {
  const bytes = Math.min(
    (memoryBytes - BASE_BYTES) / MEMORY_TIMES,
    (heapBytes - HEAP_BASE_BYTES) / HEAP_TIMES,
  );
  return Math.max(QUOTA_BYTES_MIN, Math.floor(bytes / MIB) * MIB);
}

/** Returns the resident memory that the manual allows a node whose store has this size. */
export function residentBytesMaxOf(storeBytes: number): number {
  return BASE_BYTES + MEMORY_TIMES * storeBytes;
}
