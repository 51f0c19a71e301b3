// The space that backups may take. On the volume of the data directory, the log and the snapshots come
// first. A node sets nothing aside for other nodes on that volume.

import type { Disk } from "../host/host.ts";
import { sizeBytesOf } from "../monitor/disk_gauge.ts";

/** The needs of a data directory. */
export interface DataNeeds {
  /** Its path. */
  readonly directory: string;
  /** The size to which it may grow. */
  readonly boundBytes: number;
  /** Whether a write has found its disk full. */
  readonly isFull: boolean;
}

/** Volumes of one pool, as in ZFS and btrfs, have different ids and about the same free space. */
const POOL_DIFFERENCE_BYTES_MAX = 1_048_576;

/**
 * Returns the bytes by which the backups in a directory may grow. It is negative if they have taken space
 * that the data needs, and infinite if the free space is unknown.
 *
 * @param data Null if the node has no data directory.
 */
export async function spareBytesIn(
  directory: string,
  { disk, data }: { readonly disk: Disk; readonly data: DataNeeds | null },
): Promise<number> {
  const freeBytes = await disk.freeBytes(directory);
  if (data === null || !await sharesVolume(directory, { disk, data, freeBytes })) {
    return freeBytes ?? Infinity;
  }
  const growthBytes = Math.max(0, data.boundBytes - await sizeBytesOf(disk, data.directory));
  return (freeBytes ?? (data.isFull ? 0 : Infinity)) - growthBytes;
}

async function sharesVolume(
  directory: string,
  { disk, data, freeBytes }: {
    readonly disk: Disk;
    readonly data: DataNeeds;
    readonly freeBytes: number | null;
  },
): Promise<boolean> {
  const dataFreeBytes = await disk.freeBytes(data.directory);
  const isOnePool = freeBytes !== null && dataFreeBytes !== null &&
    Math.abs(freeBytes - dataFreeBytes) <= POOL_DIFFERENCE_BYTES_MAX;
  return isOnePool || await disk.volumeOf(directory) === await disk.volumeOf(data.directory);
}
