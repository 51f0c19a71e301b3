/**
 * Sorts the scheduled backups of a directory by their stores. A directory has several after a restore, a
 * recovery, or the loss of all data directories.
 *
 * @module
 */

import type { ScheduledBackup } from "./files.ts";

/** The backups of one store. Those without the id of a store count as one store for each cluster. */
export interface StoreBackups {
  /** The id of the store; without one, `unknown-` and the start of the cluster's id. */
  readonly name: string;
  /** Its backups, the one with the latest data last. */
  readonly backups: readonly ScheduledBackup[];
  /** The last of them. */
  readonly latest: ScheduledBackup;
  /** The time of its oldest backup, in milliseconds since 1970. */
  readonly beginMs: number;
  /** The time of its newest backup. */
  readonly endMs: number;
}

/** The revision of a store to which nothing was written. */
export const EMPTY_REVISION = 1;

/** Returns the name under which people see and choose the store of a backup. */
function storeNameOf({ storeId, clusterId }: ScheduledBackup): string {
  return storeId ?? `unknown-${clusterId.slice(0, 8)}`;
}

/**
 * Returns the stores of backups, the one to restore last. That is the one with the highest revision, since
 * a restore raises it. A store that began empty after another does not count, whatever its revision.
 *
 * @param backups Those of each store in the order of their revisions.
 */
export function storesOf(backups: readonly ScheduledBackup[]): StoreBackups[] {
  const stores = Array.from(Map.groupBy(backups, storeNameOf), ([name, backups]) => ({
    name,
    backups,
    latest: backups.at(-1)!,
    beginMs: backups.reduce((least, { takenAtMs }) => Math.min(least, takenAtMs), Infinity),
    endMs: backups.reduce((most, { takenAtMs }) => Math.max(most, takenAtMs), -Infinity),
  })).sort((a, b) => a.latest.revision - b.latest.revision || a.endMs - b.endMs);
  const beganAnew = stores.filter((store) => stores.some((other) => beganAnewAfter(store, other)));
  return [...beganAnew, ...stores.filter((store) => !beganAnew.includes(store))];
}

/** Whether a store came after another with data, and does not continue it. */
function beganAnewAfter(store: StoreBackups, earlier: StoreBackups): boolean {
  const { clusterId, storeId, revision } = earlier.latest;
  if (store === earlier || store.beginMs < earlier.endMs || revision === EMPTY_REVISION) {
    return false;
  }
  // A restore and a recovery change the id of the cluster. An upgrade only adds that of the store.
  const first = store.backups[0]!;
  return first.revision < revision || (first.clusterId === clusterId && storeId !== null);
}
