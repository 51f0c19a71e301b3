// Describes the backups of other stores that a node finds beside its own.

import { resolve } from "node:path";
import type { OtherBackupsJson } from "@raftkv/core/api";
import {
  carriesStoreId,
  classifyWhetherStoreWasLost,
  type RunningStore,
} from "@raftkv/core/identity";
import type { BackupDirectory } from "./directory.ts";
import type { ScheduledBackup } from "./files.ts";
import { storesOf } from "./stores.ts";

/** The maximum number of other stores whose backups a node reports to its peers. */
const REPORTED_STORES_MAX = 8;

/**
 * Summarizes, store by store, the backups that are not the running store's, for status reports.
 * Stores whose data seems to be lost come last.
 */
export function summarizeOtherStoresBackups(
  others: readonly ScheduledBackup[],
  { running, directory, dateMs }: {
    readonly running: RunningStore & { readonly storeId: string | null };
    readonly directory: Pick<BackupDirectory, "isDamaged">;
    readonly dateMs: number;
  },
): OtherBackupsJson[] {
  const stores = storesOf(others).map(({ name, backups, latest }): OtherBackupsJson => {
    const sound = backups.findLast((backup) => !directory.isDamaged(backup)) ?? latest;
    const described = {
      store: name,
      count: backups.length,
      file: resolve(sound.path),
      revision: sound.revision,
      ageMs: Math.max(0, dateMs - sound.takenAtMs),
    };
    if (carriesStoreId(latest, running.storeId)) {
      return { ...described, kind: "lost", setBack: true };
    }
    return { ...described, kind: classifyWhetherStoreWasLost({ backups }, { running, others }) };
  });
  const rank = ({ kind }: OtherBackupsJson) => kind === "lost" ? 1 : 0;
  return stores.sort((a, b) => rank(a) - rank(b)).slice(-REPORTED_STORES_MAX);
}
