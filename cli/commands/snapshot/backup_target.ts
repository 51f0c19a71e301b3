// Finds the stores and the intact backups in a target: a directory of scheduled backups, or a bucket.

import {
  type History,
  listTarget,
  readHistories,
  type ScheduledBackup,
  type StoreBackups,
  storeNamesIn,
  storesOf,
  type TargetListing,
  withStoreStartTime,
} from "@raftkv/server/backup-files";
import { BackupDamagedError } from "@raftkv/storage/backup";
import type { Invocation } from "../../command.ts";
import { EXIT } from "../../exit_code.ts";
import { CommandFailure, UsageError } from "../../failures.ts";
import { countWithNoun } from "../../parse/units.ts";
import { checkBackupFile, fileOperationFailure, openTarget } from "./backup_file.ts";

/** What a target holds, by the names and the headers of its files. */
export interface TargetContents extends TargetListing {
  readonly stores: readonly StoreBackups[];
  readonly histories: readonly History[];
}

/**
 * Reads the target of the command line, or else that of `RAFTKV_BACKUP_DIR` or `RAFTKV_BACKUP_URL`.
 *
 * @throws {UsageError} if there is none
 * @throws {CommandFailure} if it cannot be read, or is empty
 */
export async function readTarget(
  { context }: Invocation,
  given: string | undefined,
): Promise<TargetContents> {
  const location = given ?? context.env("RAFTKV_BACKUP_DIR") ?? context.env("RAFTKV_BACKUP_URL");
  if (location === undefined) {
    throw new UsageError("Missing TARGET: The --backup-dir or --backup-url of a node");
  }
  const target = openTarget(context, location);
  let listing: TargetListing;
  try {
    // A node takes a missing directory for an empty one, but here it is a mistake.
    if (!target.isRemote) await Deno.stat(location);
    listing = await listTarget(target);
  } catch (error) {
    throw fileOperationFailure(error, `Cannot read "${location}"`);
  }
  const names = storeNamesIn(listing);
  if (names.length === 0) {
    const flag = target.isRemote ? "--backup-url" : "--backup-dir";
    throw noBackupFailure(`No scheduled backup in "${location}": Name the ${flag} of a node`);
  }
  const histories = (await Array.fromAsync(names, (name) => readHistories(listing, name))).flat();
  const bases = histories.flatMap(({ bases }) => bases);
  const backups = listing.backups.map((backup) =>
    withStoreStartTime(backup, bases.find(({ path }) => path === backup.path)?.header.point)
  );
  return { ...listing, backups, stores: storesOf(backups), histories };
}

/**
 * Narrows `stores` and `histories` to what `--store` names: `ID`, `ID.lost` or `ID.EPOCH`. `ID` stands
 * for all its histories, but not for the backups that are listed as `ID.lost`.
 *
 * @throws {CommandFailure} if nothing has that name
 */
export async function selectStore(contents: TargetContents, name: string): Promise<TargetContents> {
  const histories = await readHistories(contents, name);
  const paths = new Set(histories.flatMap(({ bases }) => bases).map(({ path }) => path));
  const backups = contents.backups.filter(({ path }) => paths.has(path));
  const listed = contents.stores.filter((each) => each.name === name);
  if (listed.length === 0 && histories.length === 0) throw unknownStoreFailure(contents, name);
  const unmarked = backups.map((backup) => ({ ...backup, isOfLostHistory: false }));
  const stores = listed.length > 0 ? listed : storesOf(unmarked).map((it) => ({ ...it, backups }));
  return { ...contents, stores, histories };
}

/** Returns the error for a name that a target does not have. */
export function unknownStoreFailure(
  { target, stores, histories }: TargetContents,
  name: string,
): CommandFailure {
  const names = [...new Set([...stores, ...histories].map((each) => each.name))].join(", ");
  return noBackupFailure(`No backup of the store "${name}": "${target.location}" has ${names}`);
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
      `the last of revision ${latest.revision}`;
  }).join("\n");
}

/** Returns the time of a backup, to the second. */
export function formatBackupTime({ takenAtMs }: ScheduledBackup): string {
  return new Date(takenAtMs).toISOString().replace(".000", "");
}

/**
 * Returns the error for a target with backups of several stores, from which the operator must
 * choose.
 */
export function severalStoresFailure(
  location: string,
  stores: readonly StoreBackups[],
): CommandFailure {
  const names = stores.map(({ name }) => name).sort().join(", ");
  const message =
    `Cannot choose a backup in "${location}": It has backups of the stores ${names}; ` +
    `name a file, or a store with --store\n${describeStores(stores)}`;
  return new CommandFailure(message, { code: "several_stores" });
}

/** Looks for intact backups, and reports each corrupt one that it skips. */
export class IntactBackupFinder {
  readonly #invocation: Invocation;
  readonly #damaged: string[] = [];

  constructor(invocation: Invocation) {
    this.#invocation = invocation;
  }

  /** The paths of the skipped files, for `--json`, which has no notes; undefined if there are none. */
  get damaged(): readonly string[] | undefined {
    return this.#damaged.length === 0 ? undefined : this.#damaged;
  }

  /** Returns the first of some backups whose checksum is right. */
  async firstIntact(backups: readonly ScheduledBackup[]): Promise<ScheduledBackup | null> {
    for (const backup of backups) {
      try {
        await checkBackupFile(this.#invocation.context, backup.path);
        return backup;
      } catch (error) {
        if (!(error instanceof BackupDamagedError)) throw error;
        this.#damaged.push(backup.path);
        await this.#invocation.output.note(`skipped a corrupt backup: ${error.message}`);
      }
    }
    return null;
  }
}

/** Returns the error for a target in which every backup of the store is corrupt. */
export function allCorruptFailure(location: string): CommandFailure {
  const message =
    `Cannot use "${location}": Each backup of the store is corrupt or missing; try the backups on another host`;
  return new CommandFailure(message, { code: "damaged", exitCode: EXIT.damaged });
}
