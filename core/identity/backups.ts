// Relates the backups of a target to each other and to the running store. That determines which of
// them a node may delete.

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

/** The backups of one store in a target. */
export interface StoreWithBackups {
  /** The store's backups. The one with the latest data comes last. */
  readonly backups: readonly BackupMetadata[];
}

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
 * Returns the earliest time at which a store is known to have existed. Backups without a log history
 * count by their own time.
 */
export function storeExistsSinceMs({ backups }: StoreWithBackups): number {
  return backups.reduce((least, each) => Math.min(least, each.sinceMs ?? each.takenAtMs), Infinity);
}
