// Decides whose backups a command may read when the operator has named no store. Neither times nor
// revisions show which of two stores is the real one.

import { type BackedUpStore, existsSinceMs } from "./backups.ts";
import { compareStores, type StoreIdentity } from "./relation.ts";

/** A backup, as far as it identifies a store. */
interface Backup extends StoreIdentity {
  readonly storeId: string | null;
  readonly revision: number;
}

/** The backups that a directory has under one name of a store. */
interface Store {
  readonly backups: readonly Backup[];
  readonly latest: Backup;
}

/** Whether a backup is of a store, or of its cluster from a time without the id of a store. */
export function mayBeBackupOf(
  store: StoreIdentity,
  backup: Pick<Backup, "clusterId" | "storeId">,
): boolean {
  const relation = compareStores(store, backup);
  return relation === "same" || (relation === "unknown" && backup.storeId === null);
}

/** Returns the store to restore; null if the operator must choose. */
export function storeToRestore<S extends Store>(stores: readonly S[]): S | null {
  return onlyOf(stores);
}

/**
 * Returns the parts of the history that a rollback reads, the oldest first: that of the running store,
 * or else the only one. Returns none if the operator must choose.
 */
export function storesToRollBackFrom<S extends Store>(
  stores: readonly S[],
  running: StoreIdentity,
): readonly S[] {
  const own = historyOf(running, stores);
  return own.length > 0 ? own : onlyHistoryOf(stores);
}

/** Returns the only history that had ended when `own` began, as before a restore; else none. */
export function predecessorOf<S extends Store & BackedUpStore>(
  own: readonly S[],
  stores: readonly S[],
): readonly S[] {
  if (own.length === 0) return [];
  const sinceMs = Math.min(...own.map(existsSinceMs));
  const hadEnded = ({ backups }: BackedUpStore) =>
    backups.every(({ takenAtMs }) => takenAtMs <= sinceMs);
  return onlyHistoryOf(stores.filter((store) => !own.includes(store) && hadEnded(store)));
}

function onlyHistoryOf<S extends Store>(stores: readonly S[]): readonly S[] {
  return stores.map(({ latest }) => historyOf(latest, stores))
    .find(({ length }) => length === stores.length) ?? [];
}

/** Returns the backups of a store from before it had an id and those with it, where each is unambiguous. */
function historyOf<S extends Store>(store: StoreIdentity, stores: readonly S[]): readonly S[] {
  const possible = stores.filter(({ latest }) => mayBeBackupOf(store, latest));
  const withId = possible.filter(({ latest }) => latest.storeId !== null);
  if (withId.length > 1) return [];
  const before = onlyOf(possible.filter(({ latest }) => latest.storeId === null));
  if (before === null) return withId;
  const hasFallen = withId.flatMap(({ backups }) => backups)
    .some(({ revision }) => revision < before.latest.revision);
  return hasFallen ? withId : [before, ...withId];
}

function onlyOf<T>(items: readonly T[]): T | null {
  return items.length === 1 ? items[0]! : null;
}
