// Groups the scheduled backups of a target by store. A target holds backups of several stores after a
// restore or a recovery.

import { provesStoreWithoutIdLost } from "@raftkv/core/identity";
import type { ScheduledBackup } from "./files.ts";

/**
 * The backups of one store. Backups without a store id are grouped by cluster, and a new group
 * begins wherever the revision falls. Backups that hold writes which a store has lost in a rollback
 * form a separate group, named `ID.lost`.
 */
export interface StoreBackups {
  /**
   * The store id. Without one, it is `unknown-` and the start of the cluster id, followed by `.2`,
   * `.3` and so on for each further group of that cluster.
   */
  readonly name: string;
  /** The store's backups, ordered by revision. */
  readonly backups: readonly ScheduledBackup[];
  /** The backup with the highest revision. */
  readonly latest: ScheduledBackup;
  /** The time of the store's oldest backup, in milliseconds since 1970. */
  readonly beginMs: number;
  /** The time of the store's newest backup, in milliseconds since 1970. */
  readonly endMs: number;
}

/**
 * Maps each backup to the name of its store, as operators see and select it (`StoreBackups.name`).
 */
function storeNamesByBackup(backups: readonly ScheduledBackup[]): Map<ScheduledBackup, string> {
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
      : last.count + Number(provesStoreWithoutIdLost(backup, last.backup));
    lasts.set(clusterId, { backup, count });
    names.set(backup, `unknown-${clusterId.slice(0, 8)}${count === 1 ? "" : `.${count}`}`);
  }
  return names;
}

/**
 * Groups backups by store, in the order of their latest revisions. The order does not prove which store
 * to restore.
 *
 * @param backups The backups of each store must be ordered by revision.
 */
export function storesOf(backups: readonly ScheduledBackup[]): StoreBackups[] {
  const names = storeNamesByBackup(backups);
  return Array.from(
    Map.groupBy(backups, (backup) => names.get(backup)!),
    ([name, backups]) => ({
      name,
      backups,
      latest: backups.at(-1)!,
      beginMs: backups.reduce((least, { takenAtMs }) => Math.min(least, takenAtMs), Infinity),
      endMs: backups.reduce((most, { takenAtMs }) => Math.max(most, takenAtMs), -Infinity),
    }),
  ).sort((a, b) => a.latest.revision - b.latest.revision || a.endMs - b.endMs);
}
