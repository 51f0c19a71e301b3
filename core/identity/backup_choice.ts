// A backup directory can hold the backups of several stores. This file decides which of them a
// restore or rollback reads when the operator has not named a store. It does not guess: neither
// times nor revisions show which of two stores is the real one.

import { storeExistsSinceMs, type StoreWithBackups } from "./backups.ts";
import { compareStores, type StoreIdentity } from "./relation.ts";

/** The fields of a backup that identify its store. */
interface BackupStoreIdsAndRevision extends StoreIdentity {
  readonly storeId: string | null;
  readonly revision: number;
}

/** The backups in a directory that are listed under the same store name. */
interface BackupGroup {
  readonly backups: readonly BackupStoreIdsAndRevision[];
  readonly latest: BackupStoreIdsAndRevision;
}

/**
 * Whether `backup` may belong to `store`: it has the same store id, or it was taken before stores
 * had ids and does not name a different cluster.
 */
export function mayBeBackupOf(
  store: StoreIdentity,
  backup: Pick<BackupStoreIdsAndRevision, "clusterId" | "storeId">,
): boolean {
  const relation = compareStores(store, backup);
  return relation === "same" || (relation === "unknown" && backup.storeId === null);
}

/**
 * Returns the store to restore if the directory has backups of exactly one. Otherwise returns null,
 * and the operator must choose.
 */
export function storeToRestoreIfOnlyOne<S extends BackupGroup>(stores: readonly S[]): S | null {
  return singleOrNull(stores);
}

/**
 * Returns the groups of backups that a rollback reads, oldest first. These are the running store's
 * or, if it has none, all of them provided that they form a single history. Returns an empty list
 * if the operator must choose.
 */
export function backupGroupsForRollback<S extends BackupGroup>(
  stores: readonly S[],
  running: StoreIdentity,
): readonly S[] {
  const own = backupGroupsOfStore(running, stores);
  return own.length > 0 ? own : groupsIfSingleHistory(stores);
}

/**
 * Returns the backups of the store that preceded `own`, such as the store before a restore. Only
 * stores whose backups were all taken before `own` began count. Returns an empty list unless those
 * form a single history.
 */
export function backupsOfPreviousStore<S extends BackupGroup & StoreWithBackups>(
  own: readonly S[],
  stores: readonly S[],
): readonly S[] {
  if (own.length === 0) return [];
  const sinceMs = Math.min(...own.map(storeExistsSinceMs));
  const hadEnded = ({ backups }: StoreWithBackups) =>
    backups.every(({ takenAtMs }) => takenAtMs <= sinceMs);
  return groupsIfSingleHistory(stores.filter((store) => !own.includes(store) && hadEnded(store)));
}

function groupsIfSingleHistory<S extends BackupGroup>(stores: readonly S[]): readonly S[] {
  return stores.map(({ latest }) => backupGroupsOfStore(latest, stores))
    .find(({ length }) => length === stores.length) ?? [];
}

/**
 * Returns the groups of backups that form the history of `store`: the one from before it had a
 * store id, then the one with its id. The first is left out if it is ambiguous or if the revisions
 * fell after it. Returns an empty list if several groups with ids match.
 */
function backupGroupsOfStore<S extends BackupGroup>(
  store: StoreIdentity,
  stores: readonly S[],
): readonly S[] {
  const possible = stores.filter(({ latest }) => mayBeBackupOf(store, latest));
  const withId = possible.filter(({ latest }) => latest.storeId !== null);
  if (withId.length > 1) return [];
  const before = singleOrNull(possible.filter(({ latest }) => latest.storeId === null));
  if (before === null) return withId;
  const hasFallen = withId.flatMap(({ backups }) => backups)
    .some(({ revision }) => revision < before.latest.revision);
  return hasFallen ? withId : [before, ...withId];
}

function singleOrNull<T>(items: readonly T[]): T | null {
  return items.length === 1 ? items[0]! : null;
}
