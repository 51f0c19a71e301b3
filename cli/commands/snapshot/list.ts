/**
 * `raftkv snapshot list`: lists the scheduled backups in a directory.
 *
 * @module
 */

import { listScheduled, type ScheduledBackup } from "@raftkv/server/backup-files";
import type { Invocation } from "../../command.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { CommandFailure, UsageError } from "../../failures.ts";
import { textTable } from "../../terminal/table.ts";
import { fileFailure } from "./backup_file.ts";

/** Prints a line for each backup, the one with the latest data last. */
export async function list({ output, context }: Invocation, given?: string): Promise<ExitCode> {
  const directory = given ?? context.env("RAFTKV_BACKUP_DIR");
  if (directory === undefined) throw new UsageError("Missing DIR: The --backup-dir of a node");
  const backups = await backupsIn(directory);
  const rows = backups.map(({ takenAtMs, revision, path }) => [
    new Date(takenAtMs).toISOString().replace(".000", ""),
    `${revision}`,
    path,
  ]);
  await output.result({
    json: backups,
    text: await textTable(["TAKEN", "REVISION", "FILE"], rows),
  });
  return EXIT.ok;
}

/**
 * Returns the scheduled backups in a directory, the one with the latest data last.
 *
 * @throws {CommandFailure} if it has none
 */
export async function backupsIn(directory: string): Promise<readonly ScheduledBackup[]> {
  const backups = await listScheduled(directory).catch((error) => {
    throw fileFailure(error, `Cannot read "${directory}"`);
  });
  if (backups.length > 0) return backups;
  const message = `No scheduled backup in "${directory}": Name the --backup-dir of a node`;
  throw new CommandFailure(message, { code: "no_backup", exitCode: EXIT.notFound });
}
