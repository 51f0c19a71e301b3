// Computes how much disk space backups and the scratch file may take. If they share a volume with
// the data directory, the log and the snapshots have priority. A node reserves nothing for other
// nodes on that volume.

import { type NodeConfig, snapshotLogBytesMinOf } from "../config/config.ts";
import { worstCaseDiskBytes } from "../config/disk_rule.ts";
import type { Disk } from "../host/host.ts";
import { directorySizeBytes } from "../monitor/disk_gauge.ts";

/** The disk space that a node's data directory needs, which backups must leave free. */
export interface DataDirectorySpaceNeeds {
  readonly directory: string;
  /** The disk space that the log and snapshots may need at the store's current size. */
  readonly boundBytes: number;
  /**
   * Whether the node has found the data directory's disk full, or too full for the next snapshot.
   */
  readonly isFull: boolean;
}

/** Returns the needs of a node's data directory; null if it has none. */
export function dataDirectoryNeedsOf(
  config: NodeConfig,
  { stateBytes, isFull }: { readonly stateBytes: number; readonly isFull: boolean },
): DataDirectorySpaceNeeds | null {
  const { dataDirectory: directory } = config;
  if (directory === null) return null;
  const snapshotLogBytesMin = snapshotLogBytesMinOf(config);
  return { directory, boundBytes: worstCaseDiskBytes({ snapshotLogBytesMin }, stateBytes), isFull };
}

/**
 * Two directories whose free space differs by at most this much are assumed to share it. Volumes of
 * one ZFS or btrfs pool have different device ids, but about the same free space.
 */
const SAME_VOLUME_TOLERANCE_BYTES = 1_048_576;

/**
 * Returns the bytes by which other files in a directory may grow. It is negative if they have taken space
 * that the data needs, and infinite if the free space is unknown, unless they share the data's disk
 * and that is full.
 *
 * @param data Null if the node has no data directory.
 */
export async function spareBytesBesideData(
  directory: string,
  { disk, data }: { readonly disk: Disk; readonly data: DataDirectorySpaceNeeds | null },
): Promise<number> {
  const freeBytes = await disk.freeBytes(directory);
  if (data === null || !await sharesVolume(directory, { disk, data, freeBytes })) {
    return freeBytes ?? Infinity;
  }
  const growthBytes = Math.max(0, data.boundBytes - await directorySizeBytes(disk, data.directory));
  return (freeBytes ?? (data.isFull ? 0 : Infinity)) - growthBytes;
}

async function sharesVolume(
  directory: string,
  { disk, data, freeBytes }: {
    readonly disk: Disk;
    readonly data: DataDirectorySpaceNeeds;
    readonly freeBytes: number | null;
  },
): Promise<boolean> {
  const dataFreeBytes = await disk.freeBytes(data.directory);
  const isOnePool = freeBytes !== null && dataFreeBytes !== null &&
    Math.abs(freeBytes - dataFreeBytes) <= SAME_VOLUME_TOLERANCE_BYTES;
  return isOnePool || await disk.volumeOf(directory) === await disk.volumeOf(data.directory);
}
