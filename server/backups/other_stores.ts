// Describes the backups of other stores that a node finds beside its own.

import { resolve } from "node:path";
import type { OtherBackupsJson } from "@raftkv/core/api";
import type { ScheduledBackup } from "./files.ts";
import { EMPTY_REVISION, provesLoss, type StoreBackups, storesOf } from "./stores.ts";

/** The store of a node that has caught up with its cluster. */
export interface RunningStore {
  readonly clusterId: string;
  readonly revision: number;
  /** Whether it was restored or recovered. Otherwise it began empty. */
  readonly isRestored: boolean;
  /** Its backups in the directory. */
  readonly backups: readonly ScheduledBackup[];
}

/** The most stores in a report to the peers. */
const STORES_MAX = 8;

/** Returns the stores of other backups, the one to restore last. */
export function describeOthers(
  others: readonly ScheduledBackup[],
  { running, dateMs }: { readonly running: RunningStore; readonly dateMs: number },
): OtherBackupsJson[] {
  return storesOf(others).slice(-STORES_MAX).map((store) => ({
    store: store.name,
    count: store.backups.length,
    file: resolve(store.latest.path),
    revision: store.latest.revision,
    ageMs: Math.max(0, dateMs - store.latest.takenAtMs),
    kind: kindOf(store, { running, others }),
  }));
}

function kindOf(
  { latest, endMs }: StoreBackups,
  { running, others }: {
    readonly running: RunningStore;
    readonly others: readonly ScheduledBackup[];
  },
): OtherBackupsJson["kind"] {
  const isOfCluster = latest.clusterId === running.clusterId;
  const mayBeOwn = isOfCluster && latest.storeId === null && latest.revision <= running.revision &&
    ![...running.backups, ...others].some((backup) => provesLoss(backup, latest));
  if (mayBeOwn) return "uncertain";
  if (running.isRestored || latest.revision === EMPTY_REVISION) return "other";
  // Another cluster that still writes to the directory has lost nothing.
  const hasEnded = running.backups.every(({ takenAtMs }) => endMs <= takenAtMs);
  return isOfCluster || hasEnded ? "lost" : "other";
}
