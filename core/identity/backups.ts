// Decides what the backups in a node's directory are to its store, and so which it may delete.

import { type CommittedPoint, compareHistories } from "./history.ts";
import { areTwoClusters, compareIds, type Relation } from "./relation.ts";

/** A backup, as its name and its header describe it. */
export interface NamedBackup {
  readonly clusterId: string;
  readonly storeId: string | null;
  readonly takenAtMs: number;
  readonly revision: number;
  /** The time since which its store exists, by the record of the log. */
  readonly sinceMs?: number;
}

/** The backups of one store in a directory, and the record of its beginning. */
export interface BackedUpStore {
  /** The one with the latest data comes last. */
  readonly backups: readonly NamedBackup[];
  /** The time since which its log records that it exists; undefined before cluster version 9. */
  readonly sinceMs?: number | undefined;
}

/** The store of a node that has caught up with its cluster. */
export interface RunningStore extends BackedUpStore {
  readonly clusterId: string;
  readonly revision: number;
  /** Whether it was restored or recovered. Otherwise it began empty. */
  readonly isRestored: boolean;
}

/** The revision of a store to which nothing was written. */
const EMPTY_REVISION = 1;

/** Whether a backup has the id of a store. */
export function namesStore(backup: NamedBackup, storeId: string | null): boolean {
  return compareIds(backup.storeId, storeId) === "same";
}

/**
 * Returns whether a store continues one of its backups (`same`), or has lost that history (`other`).
 *
 * @param backup Its `point` is undefined if the header is damaged.
 * @param store Its state after a linearizable read that began when the backup existed.
 */
export function compareWithBackup(
  store: { readonly point: CommittedPoint; readonly revision: number },
  backup: { readonly point: CommittedPoint | undefined; readonly revision: number },
): Relation {
  if (backup.point !== undefined) {
    if (backup.point.last.index > store.point.last.index) return "other";
    const relation = compareHistories(backup.point, store.point);
    if (relation !== "unknown") return relation;
  }
  return backup.revision > store.revision ? "other" : "unknown";
}

/** Whether a backup proves that the store of one without an id was lost: revisions never fall. */
export function provesStoreLost(later: NamedBackup, earlier: NamedBackup): boolean {
  return earlier.storeId === null && !areTwoClusters(later, earlier) &&
    later.takenAtMs >= earlier.takenAtMs && later.revision < earlier.revision;
}

/**
 * Returns `lost` if the running store began empty in the place of another, and `uncertain` if the two may
 * be one.
 *
 * @param options `others` are all backups in the directory that are not certainly the running store's.
 */
export function kindOfStore(
  store: BackedUpStore,
  { running, others }: { readonly running: RunningStore; readonly others: readonly NamedBackup[] },
): "other" | "lost" | "uncertain" {
  const latest = store.backups.at(-1)!;
  const isOfCluster = !areTwoClusters(latest, running);
  const possiblyOwn = [...running.backups, ...others.filter(({ storeId }) => storeId === null)];
  const mayBeOwn = isOfCluster && latest.storeId === null && latest.revision <= running.revision &&
    !possiblyOwn.some((backup) => provesStoreLost(backup, latest));
  if (mayBeOwn) return "uncertain";
  if (running.isRestored || latest.revision === EMPTY_REVISION) return "other";

  const runningSinceMs = existsSinceMs(running);
  // Another cluster that still writes to the directory has lost nothing.
  const isReplaced = isOfCluster
    ? existsSinceMs(store) <= runningSinceMs
    : store.backups.every(({ takenAtMs }) => takenAtMs <= runningSinceMs);
  return isReplaced ? "lost" : "other";
}

/** Whether a store came after another with data, and does not continue it. */
export function beganAnewAfter(store: BackedUpStore, earlier: BackedUpStore): boolean {
  const first = store.backups[0]!;
  const latest = earlier.backups.at(-1)!;
  if (store === earlier || latest.revision === EMPTY_REVISION) return false;
  const sinceMs = existsSinceMs(store);
  const cameAfter = latest.sinceMs === undefined
    ? earlier.backups.every(({ takenAtMs }) => takenAtMs <= sinceMs)
    : existsSinceMs(earlier) < sinceMs;
  // A restore and a recovery change the id of the cluster. An upgrade only adds that of the store.
  const hasOtherId = !areTwoClusters(first, latest) && latest.storeId !== null;
  return cameAfter && (first.revision < latest.revision || hasOtherId);
}

/** Returns the earliest time at which a store is known to exist. An upgraded one is older than its record. */
export function existsSinceMs({ sinceMs = Infinity, backups }: BackedUpStore): number {
  return backups.reduce((least, each) => Math.min(least, each.sinceMs ?? each.takenAtMs), sinceMs);
}
