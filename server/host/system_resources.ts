/**
 * The limits of this process, and what it uses of them.
 *
 * @module
 */

import process from "node:process";
import { getHeapStatistics } from "node:v8";
import { isOutOfFiles } from "@raftkv/storage";
import type { MemoryLimits, Resources } from "./host.ts";

/** The resources of this process. */
export const systemResources: Resources = {
  memoryLimits: readMemoryLimits,
  usage() {
    const { rss, heapUsed } = Deno.memoryUsage();
    const { user, system } = process.cpuUsage();
    return { residentBytes: rss, heapUsedBytes: heapUsed, cpuMs: (user + system) / 1_000 };
  },
  freeDescriptors,
};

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

/** Counts by opening files: the runtime tells the limit only to programs that have all permissions. */
function freeDescriptors(path: string, countMax: number): number {
  using files = new DisposableStack();
  for (let count = 0; count < countMax; count++) {
    try {
      files.use(Deno.openSync(path));
    } catch (error) {
      // Windows opens no directories, and has no such limit.
      return isOutOfFiles(error) ? count : countMax;
    }
  }
  return countMax;
}
