// The space of a node's data directory.

import type { Disk, Host } from "../host/host.ts";

/** The size of a data directory, and the free space of its volume. */
interface DiskSpace {
  readonly usedBytes: number;
  /** Absent if the process cannot find out the free space. */
  readonly freeBytes?: number;
}

const MEASUREMENT_INTERVAL_MS = 5_000;

/**
 * Measures the size and free space of the data directory in the background, so that a node whose
 * disk hangs can still report its status.
 */
export class DiskGauge {
  /** Returns the size of the node's scratch file, which has no name in the directory. */
  scratchBytes: () => number = () => 0;
  readonly #host: Host;
  #latest: DiskSpace | null = null;
  /**
   * When the next measurement is due. It is infinite during a measurement, so that a hung disk
   * blocks only one thread.
   */
  #dueMs = 0;
  readonly #waiters = new Set<() => void>();

  constructor(host: Host) {
    this.#host = host;
  }

  /** Returns the latest measurement, and begins the next if that is due; null before the first. */
  read(directory: string | null): DiskSpace | null {
    if (directory !== null && this.#host.clock.nowMs() >= this.#dueMs) {
      void this.#measure(directory);
    }
    return this.#latest;
  }

  /** Returns the present size of the directory, or the last known one if the disk is too slow. */
  async usedBytes(directory: string | null, waitMsMax: number): Promise<number | null> {
    if (directory === null) return 0;
    if (this.#dueMs !== Infinity) void this.#measure(directory);
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = this.#host.clock.setTimer(waitMsMax, resolve);
    this.#waiters.add(resolve);
    await promise;
    timer.cancel();
    this.#waiters.delete(resolve);
    return this.#latest?.usedBytes ?? null;
  }

  async #measure(directory: string): Promise<void> {
    const { clock, disk } = this.#host;
    this.#dueMs = Infinity;
    try {
      const usedBytes = await directorySizeBytes(disk, directory) + this.scratchBytes();
      const freeBytes = await disk.freeBytes(directory);
      this.#latest = freeBytes === null ? { usedBytes } : { usedBytes, freeBytes };
    } catch {
      // The directory cannot be read while the process is out of descriptors.
    }
    this.#dueMs = clock.nowMs() + MEASUREMENT_INTERVAL_MS;
    for (const wake of this.#waiters) wake();
  }
}

/**
 * Returns the size of the files in a directory.
 *
 * @throws {Error} if it cannot be read
 */
export async function directorySizeBytes(disk: Disk, directory: string | null): Promise<number> {
  const names = directory === null ? [] : await disk.list(directory);
  if (names === null) throw new Error(`Cannot measure "${directory}": There is no such directory`);
  let sum = 0;
  for (const name of names) {
    // The node may have removed the file since.
    const status = await disk.stat(`${directory}/${name}`).catch(() => null);
    sum += status?.sizeBytes ?? 0;
  }
  return sum;
}
