// Describes the backups of other stores and histories that a node finds beside its own.

import type { OtherBackupsJson } from "@raftkv/core/api";
import { carriesStoreId } from "@raftkv/core/identity";
import type { ScheduledBackup } from "./files.ts";
import type { LogPiece } from "./log_chain.ts";
import { storesOf } from "./stores.ts";

/** The maximum number of other stores whose backups a node reports to its peers. */
const REPORTED_STORES_MAX = 8;

const LOST = { kind: "lost", setBack: true } as const;

/**
 * Summarizes, store by store, the backups that are not the running store's, for status reports. Those
 * with writes that it has lost come last.
 */
export function summarizeOtherStoresBackups(
  others: readonly ScheduledBackup[],
  { lostPieces, lastPieces, storeId, dateMs }: {
    readonly lostPieces: readonly LogPiece[];
    /** The last piece of the log of each store. */
    readonly lastPieces: ReadonlyMap<string, LogPiece>;
    readonly storeId: string | null;
    readonly dateMs: number;
  },
): OtherBackupsJson[] {
  const stores = storesOf(others).map(({ name, backups, latest }): OtherBackupsJson => {
    const isLost = carriesStoreId(latest, storeId);
    const piece = isLost ? lostPieces.at(-1) : lastPieces.get(name);
    return {
      store: name,
      count: backups.length,
      file: latest.path,
      revision: Math.max(latest.revision, piece?.revision ?? 0),
      ageMs: Math.max(0, dateMs - Math.max(latest.takenAtMs, piece?.timeMs ?? 0)),
      ...isLost ? LOST : { kind: "other" },
    };
  });
  const last = lostPieces.at(-1);
  // A short rollback loses only writes that no backup file has yet.
  if (last !== undefined && !stores.some(({ setBack }) => setBack)) {
    const { path: file, revision, epoch, timeMs } = last;
    const ageMs = Math.max(0, dateMs - timeMs);
    stores.push({ store: `${storeId}.${epoch}`, count: 0, file, revision, ageMs, ...LOST });
  }
  const rank = ({ setBack }: OtherBackupsJson) => setBack ? 1 : 0;
  return stores.sort((a, b) => rank(a) - rank(b)).slice(-REPORTED_STORES_MAX);
}
