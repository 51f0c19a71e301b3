// Classifies the backups in a node's backup directory: they may belong to the running store, to a
// store that was lost, or to an unrelated one. That determines which of them the node may delete.

import { type CommitWithTermHistory, compareHistories } from "./history.ts";
import { compareIds, haveDifferentClusterIds, type Relation } from "./relation.ts";

/** A backup, as described by its file name and its header. */
interface BackupMetadata {
  readonly clusterId: string;
  readonly storeId: string | null;
  readonly takenAtMs: number;
  readonly revision: number;
  /** When the backup's store began, according to the log history in the backup's header. */
  readonly sinceMs?: number;
}

/** The backups of one store in a directory, and when that store began. */
export interface StoreWithBackups {
  /** The store's backups. The one with the latest data comes last. */
  readonly backups: readonly BackupMetadata[];
  /**
   * When the store began, according to its log history. Only the running store has it, from cluster
   * version 9 on.
   */
  readonly sinceMs?: number | undefined;
}

/** The store of a node that has caught up with its cluster. */
export interface RunningStore extends StoreWithBackups {
  readonly clusterId: string;
  readonly revision: number;
  /** True if the store was created by a restore or a recovery, and false if it began empty. */
  readonly isRestored: boolean;
}

/** The revision of a store to which nothing was written. */
const EMPTY_STORE_REVISION = 1;

/** Whether the backup carries the store id `storeId`. False if either id is missing. */
export function carriesStoreId(backup: BackupMetadata, storeId: string | null): boolean {
  return compareIds(backup.storeId, storeId) === "same";
}

/**
 * Compares a store with one of its own backups. Returns `same` if the store's history includes the
 * backup, `other` if the store has lost or contradicts the backup's history, and else `unknown`.
 *
 * @param backup Its `point` is undefined if the header is corrupt.
 * @param store The store's state after a linearizable read that began when the backup already
 *   existed.
 */
export function compareStoreHistoryWithBackup(
  store: { readonly point: CommitWithTermHistory; readonly revision: number },
  backup: { readonly point: CommitWithTermHistory | undefined; readonly revision: number },
): Relation {
  if (backup.point !== undefined) {
    if (backup.point.last.index > store.point.last.index) return "other";
    const relation = compareHistories(backup.point, store.point);
    if (relation !== "unknown") return relation;
  }
  return backup.revision > store.revision ? "other" : "unknown";
}

/**
 * Whether `later` proves that the store of `earlier`, a backup without a store id, was lost. It
 * does if it is a newer backup of the same cluster with a lower revision, since the revision of a
 * store never decreases.
 */
export function provesStoreWithoutIdLost(later: BackupMetadata, earlier: BackupMetadata): boolean {
  return earlier.storeId === null && !haveDifferentClusterIds(later, earlier) &&
    later.takenAtMs >= earlier.takenAtMs && later.revision < earlier.revision;
}

/**
 * Classifies a store whose backups share a directory with those of the running store.
 * - `lost`: the running store began empty and took its place.
 * - `uncertain`: it may be the running store itself, from before that had a store id.
 * - `other`: any other store.
 *
 * @param options `others` are all backups in the directory that are not certainly the running store's.
 */
export function classifyWhetherStoreWasLost(
  store: StoreWithBackups,
  { running, others }: {
    readonly running: RunningStore;
    readonly others: readonly BackupMetadata[];
  },
): "other" | "lost" | "uncertain" {
  const latest = store.backups.at(-1)!;
  const isOfCluster = !haveDifferentClusterIds(latest, running);
  const possiblyOwn = [...running.backups, ...others.filter(({ storeId }) => storeId === null)];
  const mayBeOwn = isOfCluster && latest.storeId === null && latest.revision <= running.revision &&
    !possiblyOwn.some((backup) => provesStoreWithoutIdLost(backup, latest));
  if (mayBeOwn) return "uncertain";
  if (running.isRestored || latest.revision === EMPTY_STORE_REVISION) return "other";

  const runningSinceMs = storeExistsSinceMs(running);
  // Another cluster that still writes to the directory has lost nothing.
  const isReplaced = isOfCluster
    ? storeExistsSinceMs(store) <= runningSinceMs
    : store.backups.every(({ takenAtMs }) => takenAtMs <= runningSinceMs);
  return isReplaced ? "lost" : "other";
}

/**
 * Whether `store` began after `earlier`, which had data, and started over instead of continuing its
 * history.
 */
export function hasStoreStartedOverAfter(
  store: StoreWithBackups,
  earlier: StoreWithBackups,
): boolean {
  const first = store.backups[0]!;
  const latest = earlier.backups.at(-1)!;
  if (store === earlier || latest.revision === EMPTY_STORE_REVISION) return false;
  const sinceMs = storeExistsSinceMs(store);
  const cameAfter = latest.sinceMs === undefined
    ? earlier.backups.every(({ takenAtMs }) => takenAtMs <= sinceMs)
    : storeExistsSinceMs(earlier) < sinceMs;
  // A restore and a recovery change the id of the cluster. An upgrade only adds that of the store.
  const hasOtherId = !haveDifferentClusterIds(first, latest) && latest.storeId !== null;
  return cameAfter && (first.revision < latest.revision || hasOtherId);
}

/**
 * Returns the earliest time at which a store is known to have existed. The backups count too, since
 * a store that was upgraded is older than the `sinceMs` in its log history.
 */
export function storeExistsSinceMs({ sinceMs = Infinity, backups }: StoreWithBackups): number {
  return backups.reduce((least, each) => Math.min(least, each.sinceMs ?? each.takenAtMs), sinceMs);
}
