// Sorts the scheduled backups of a directory by their stores. A directory has several after a restore, a
// recovery, or the loss of all data directories.

import { beganAnewAfter, provesStoreLost } from "@raftkv/core/identity/internal";
import type { ScheduledBackup } from "./files.ts";

/**
 * The backups of one store. Those of a cluster that lack the id of a store count as one store, for as long
 * as their revisions do not fall. Those of a history that a store has lost count as another, `ID.lost`.
 */
export interface StoreBackups {
  /** The id of the store; without one, `unknown-` and the start of the cluster's id, then `.2` after a fall. */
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

/** Returns the names under which people see and choose the stores of backups. */
function storeNamesOf(backups: readonly ScheduledBackup[]): Map<ScheduledBackup, string> {
  const names = new Map<ScheduledBackup, string>();
  const lasts = new Map<string, { readonly backup: ScheduledBackup; readonly count: number }>();
  for (const backup of backups.toSorted((a, b) => a.takenAtMs - b.takenAtMs)) {
    const { storeId, clusterId } = backup;
    if (storeId !== null) {
      names.set(backup, backup.isOfLostHistory ? `${storeId}.lost` : storeId);
      continue;
    }
    const last = lasts.get(clusterId);
    const count = last === undefined
      ? 1
      : last.count + Number(provesStoreLost(backup, last.backup));
    lasts.set(clusterId, { backup, count });
    names.set(backup, `unknown-${clusterId.slice(0, 8)}${count === 1 ? "" : `.${count}`}`);
  }
  return names;
}

/**
 * Returns the stores of backups in the order of their revisions, after those that seem to have begun empty
 * in the place of another. The order does not prove which one to restore.
 *
 * @param backups Those of each store in the order of their revisions.
 */
export function storesOf(backups: readonly ScheduledBackup[]): StoreBackups[] {
  const names = storeNamesOf(backups);
  const stores = Array.from(
    Map.groupBy(backups, (backup) => names.get(backup)!),
    ([name, backups]) => ({
      name,
      backups,
      latest: backups.at(-1)!,
      beginMs: backups.reduce((least, { takenAtMs }) => Math.min(least, takenAtMs), Infinity),
      endMs: backups.reduce((most, { takenAtMs }) => Math.max(most, takenAtMs), -Infinity),
    }),
  ).sort((a, b) => a.latest.revision - b.latest.revision || a.endMs - b.endMs);
  const beganAnew = stores.filter((store) => stores.some((other) => beganAnewAfter(store, other)));
  return [...beganAnew, ...stores.filter((store) => !beganAnew.includes(store))];
}
