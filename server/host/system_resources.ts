// The limits of this process, and what it uses of them.

import process from "node:process";
import { getHeapStatistics } from "node:v8";
import { isOutOfFiles } from "@raftkv/storage";
import { cgroupMemoryLimitBytes } from "./cgroup.ts";
import type { MemoryLimits, Resources } from "./host.ts";

/** The resources of this process. */
export const systemResources: Resources = {
  memoryLimits: readMemoryLimits,
  usage() {
    const { rss, heapUsed, external } = Deno.memoryUsage();
    return { residentBytes: rss, heapUsedBytes: heapUsed, bufferBytes: external };
  },
  cpuMs() {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1_000;
  },
  collectGarbage: beginIncrementalCollection,
  freeDescriptors: countFreeDescriptors,
};

/** From half of the heap's limit on, a new buffer would cause a collection in one step. */
const BALLAST_TO_HEAP_LIMIT_RATIO = 0.4;

/**
 * V8 has no call for this, but it begins marking if a new buffer finds that others have grown past its
 * limit. The ballast is never touched, so it takes only address space.
 */
function beginIncrementalCollection(): void {
  try {
    const ballast = new ArrayBuffer(
      BALLAST_TO_HEAP_LIMIT_RATIO * getHeapStatistics().heap_size_limit,
    );
    new ArrayBuffer(1);
    ballast.transfer(0);
  } catch {
    // V8 has collected all garbage before it gave up the allocation.
  }
}

/**
 * The factor for estimating the available memory from V8's heap limit. V8 sets that limit to a
 * little more than half of the machine's memory, or of the cgroup's with DENO_USE_CGROUPS.
 */
const MEMORY_TO_HEAP_LIMIT_RATIO = 1.75;

/**
 * Returns the memory limits of this process, as far as its Deno permissions reveal them. With all
 * permissions it sees its cgroup and the parents, and with `--allow-sys=systemMemoryInfo` only its
 * own cgroup. Without that permission it estimates the memory from the heap's limit.
 */
export function readMemoryLimits(): MemoryLimits {
  const heapBytes = getHeapStatistics().heap_size_limit;
  if (!isPermissionGranted({ name: "sys", kind: "systemMemoryInfo" })) {
    return { memoryBytes: Math.floor(heapBytes * MEMORY_TO_HEAP_LIMIT_RATIO), heapBytes };
  }
  const memoryBytes = Math.min(
    Deno.systemMemoryInfo().total,
    // Old versions of Deno lack this function. They get a clear error later, when the node opens
    // its directory.
    process.constrainedMemory?.() || Infinity,
    // Without the permission to read, Deno would ask on the terminal.
    isPermissionGranted({ name: "read" }) ? cgroupMemoryLimitBytes(readKernelFile) : Infinity,
  );
  return { memoryBytes, heapBytes };
}

function isPermissionGranted(permission: Deno.PermissionDescriptor): boolean {
  return Deno.permissions.querySync(permission).state === "granted";
}

/**
 * Reads a file under /proc or /sys; empty if that fails. Deno allows it only with all permissions.
 */
function readKernelFile(path: string): string {
  try {
    return Deno.readTextFileSync(path);
  } catch {
    return "";
  }
}

/**
 * Counts how many more files the process can open by opening them, because the runtime reveals the
 * limit only to programs that have all permissions.
 */
function countFreeDescriptors(path: string, countMax: number): number {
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
