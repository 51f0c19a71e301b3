/**
 * The space of a node's data directory.
 *
 * @module
 */

import { statfs } from "node:fs/promises";

/** One measurement. */
export interface DiskSpace {
  readonly usedBytes: number;
  /** Absent if the process may not ask for it. */
  readonly freeBytes?: number;
}

const INTERVAL_MS = 5_000;

/** Measures in the background: a node whose disk hangs must still tell its status. */
export class DiskGauge {
  #latest: DiskSpace | null = null;
  #dueMs = 0;

  /** Returns the latest measurement, and begins the next if that is due; null before the first. */
  read(directory: string | null): DiskSpace | null {
    if (directory !== null && performance.now() >= this.#dueMs) void this.#measure(directory);
    return this.#latest;
  }

  async #measure(directory: string): Promise<void> {
    this.#dueMs = Infinity;
    try {
      const usedBytes = await sizeBytesOf(directory);
      const { state } = Deno.permissions.querySync({ name: "sys", kind: "statfs" });
      const space = state === "granted" ? await statfs(directory) : null;
      this.#latest = { usedBytes, ...space && { freeBytes: space.bavail * space.bsize } };
    } catch {
      // The directory cannot be read while the process is out of descriptors.
    }
    this.#dueMs = performance.now() + INTERVAL_MS;
  }
}

/** Returns the size of the files in a directory. */
export async function sizeBytesOf(directory: string | null): Promise<number> {
  let sum = 0;
  for await (const { name } of directory === null ? [] : Deno.readDir(directory)) {
    // The node may have removed the file since.
    sum += await Deno.stat(`${directory}/${name}`).then(({ size }) => size, () => 0);
  }
  return sum;
}
