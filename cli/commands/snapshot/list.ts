// `raftkv snapshot list`: lists the scheduled backups in a directory.

import { listScheduled, type StoreBackups, storesOf } from "@raftkv/server/backup-files";
import type { Invocation } from "../../command.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { CommandFailure, UsageError } from "../../failures.ts";
import { counted } from "../../parse/units.ts";
import { textTable } from "../../terminal/table.ts";
import { fileFailure } from "./backup_file.ts";

/** Prints a line for each backup, store by store, and the one to restore last. */
export async function list(invocation: Invocation, given?: string): Promise<ExitCode> {
  const { output, flags } = invocation;
  const all = await storesIn(directoryOf(invocation, given));
  const chosen = flags.get("store");
  const stores = chosen === undefined ? all : [storeAmong(all, chosen)];
  const rows = stores.flatMap(({ backups }) =>
    backups.map(({ takenAtMs, revision, path }) => [
      timeOf(takenAtMs),
      `${revision}`,
      path,
    ])
  );
  await output.result({
    json: stores.flatMap(({ backups }) => backups),
    text: await textTable(["TAKEN", "REVISION", "FILE"], rows),
  });
  if (stores.length > 1) {
    const lines = stores.map(({ name, backups, latest, beginMs, endMs }) =>
      `  ${name}: ${counted(backups.length, "backup")} from ${timeOf(beginMs)} to ${
        timeOf(endMs)
      }, ` +
      `up to revision ${latest.revision}`
    );
    const heading = `these are of ${stores.length} stores, in this order; choose one with --store`;
    await output.note([heading, ...lines].join("\n"));
  }
  return EXIT.ok;
}

function timeOf(dateMs: number): string {
  return new Date(dateMs).toISOString().replace(".000", "");
}

/**
 * Returns the directory that a command names, or else that of the environment.
 *
 * @throws {UsageError} if there is neither
 */
export function directoryOf({ context }: Invocation, given: string | undefined): string {
  const directory = given ?? context.env("RAFTKV_BACKUP_DIR");
  if (directory === undefined) throw new UsageError("Missing DIR: The --backup-dir of a node");
  return directory;
}

/**
 * Returns the stores of the scheduled backups in a directory, the one to restore last.
 *
 * @throws {CommandFailure} if it has none
 */
export async function storesIn(directory: string): Promise<readonly StoreBackups[]> {
  const backups = await listScheduled(directory).catch((error) => {
    throw fileFailure(error, `Cannot read "${directory}"`);
  });
  if (backups.length > 0) return storesOf(backups);
  throw noBackup(`No scheduled backup in "${directory}": Name the --backup-dir of a node`);
}

/**
 * Returns the store of a name.
 *
 * @throws {CommandFailure} if there is none
 */
export function storeAmong(stores: readonly StoreBackups[], name: string): StoreBackups {
  const store = stores.find((each) => each.name === name);
  if (store !== undefined) return store;
  const names = stores.map((each) => each.name).join(", ");
  throw noBackup(`No backup of the store "${name}": The directory has those of ${names}`);
}

function noBackup(message: string): CommandFailure {
  return new CommandFailure(message, { code: "no_backup", exitCode: EXIT.notFound });
}
