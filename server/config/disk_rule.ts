// The disk space of a node, by the rule under "Disk" in docs/sizing.md.

import { SCRATCH_BYTES_PER_STORE_BYTE } from "../flow/view_budget.ts";

/** The default size of the log between two snapshots. */
export const SNAPSHOT_LOG_BYTES_MIN_DEFAULT = 67_108_864;

/** Returns the disk space that the log and the snapshots may need. */
export function worstCaseDiskBytes(
  { snapshotLogBytesMin }: { readonly snapshotLogBytesMin: number },
  stateBytes: number,
): number {
  return 5 * stateBytes + 2 * snapshotLogBytesMin + 72 * 2 ** 20;
}

/** Returns the disk space of a node, including its scratch file. */
export function diskBytesMaxOf(
  storeBytes: number,
  { snapshotLogBytesMin = SNAPSHOT_LOG_BYTES_MIN_DEFAULT, hasScratchFile = true } = {},
): number {
  return worstCaseDiskBytes({ snapshotLogBytesMin }, storeBytes) +
    (hasScratchFile ? SCRATCH_BYTES_PER_STORE_BYTE * storeBytes : 0);
}

/** Returns the size of the largest store that fits a disk. It is negative if none does. */
export function storeBytesMaxOn(diskBytes: number): number {
  const baseBytes = diskBytesMaxOf(0);
  return (diskBytes - baseBytes) / (diskBytesMaxOf(1) - baseBytes);
}
