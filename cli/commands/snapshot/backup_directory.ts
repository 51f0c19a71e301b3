// Finds the stores and the intact backups in a directory of scheduled backups.

import {
  listScheduled,
  type ScheduledBackup,
  type StoreBackups,
  storesOf,
} from "@raftkv/server/backup-files";
import { BackupDamagedError } from "@raftkv/storage/backup";
import type { Invocation } from "../../command.ts";
import { EXIT } from "../../exit_code.ts";
import { CommandFailure, UsageError } from "../../failures.ts";
import { countWithNoun } from "../../parse/units.ts";
import { checkBackupFile, fileOperationFailure } from "./backup_file.ts";

/**
 * Returns the backup directory from the command line, or else from `RAFTKV_BACKUP_DIR`.
 *
 * @throws {UsageError} if there is neither
 */
export function resolveBackupDirectory({ context }: Invocation, given: string | undefined): string {
  const directory = given ?? context.env("RAFTKV_BACKUP_DIR");
  if (directory === undefined) throw new UsageError("Missing DIR: The --backup-dir of a node");
  return directory;
}

/**
 * Returns the scheduled backups in a directory, grouped by the store that they belong to.
 *
 * @throws {CommandFailure} if it has none
 */
export async function listBackupsByStore(directory: string): Promise<readonly StoreBackups[]> {
  const backups = await listScheduled(directory).catch((error) => {
    throw fileOperationFailure(error, `Cannot read "${directory}"`);
  });
  if (backups.length > 0) return storesOf(backups);
  throw noBackupFailure(`No scheduled backup in "${directory}": Name the --backup-dir of a node`);
}

/**
 * Returns the backups of the store that `--store` names.
 *
 * @throws {CommandFailure} if there is none
 */
export function requireNamedStore(stores: readonly StoreBackups[], name: string): StoreBackups {
  const store = stores.find((each) => each.name === name);
  if (store !== undefined) return store;
  const names = stores.map((each) => each.name).join(", ");
  throw noBackupFailure(`No backup of the store "${name}": The directory has backups of ${names}`);
}

function noBackupFailure(message: string): CommandFailure {
  return new CommandFailure(message, { code: "no_backup", exitCode: EXIT.notFound });
}

/**
 * Returns a line for each store with the number and times of its backups, so that the operator can
 * choose one.
 */
export function describeStores(stores: readonly StoreBackups[]): string {
  return stores.map(({ name, backups, latest }) => {
    const times = backups.map(formatBackupTime).sort();
    return `  ${name}: ${countWithNoun(backups.length, "backup")} from ${times[0]} to ${
      times.at(-1)
    }, ` +
      `up to revision ${latest.revision}`;
  }).join("\n");
}

/** Returns the time of a backup, to the second. */
export function formatBackupTime({ takenAtMs }: ScheduledBackup): string {
  return new Date(takenAtMs).toISOString().replace(".000", "");
}

/**
 * Returns the error for a directory with backups of several stores, from which the operator must
 * choose.
 */
export function severalStoresFailure(
  directory: string,
  stores: readonly StoreBackups[],
): CommandFailure {
  const names = stores.map(({ name }) => name).sort().join(", ");
  const message =
    `Cannot choose a backup in "${directory}": It has backups of the stores ${names}; ` +
    `name a file, or a store with --store\n${describeStores(stores)}`;
  return new CommandFailure(message, { code: "several_stores" });
}

/** Looks for intact backups, and reports each corrupt one that it skips. */
export class IntactBackupFinder {
  readonly #output: Invocation["output"];
  readonly #damaged: string[] = [];

  constructor({ output }: Invocation) {
    this.#output = output;
  }

  /** The paths of the skipped files, for `--json`, which has no notes; undefined if there are none. */
  get damaged(): readonly string[] | undefined {
    return this.#damaged.length === 0 ? undefined : this.#damaged;
  }

  /** Returns the first of some backups whose checksum is right. */
  async firstIntact(backups: readonly ScheduledBackup[]): Promise<ScheduledBackup | null> {
    for (const backup of backups) {
      try {
        await checkBackupFile(backup.path);
        return backup;
      } catch (error) {
        if (!(error instanceof BackupDamagedError)) throw error;
        this.#damaged.push(backup.path);
        await this.#output.note(`skipped a corrupt backup: ${error.message}`);
      }
    }
    return null;
  }
}

/** Returns the error for a directory in which every backup of the store is corrupt. */
export function allCorruptFailure(directory: string): CommandFailure {
  const message =
    `Cannot use "${directory}": Each backup of the store is corrupt; try the backups on another host`;
  return new CommandFailure(message, { code: "damaged", exitCode: EXIT.damaged });
}
