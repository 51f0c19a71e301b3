// `raftkv snapshot list`: lists the scheduled backups in a directory.

import { storeToRestoreIfOnlyOne } from "@raftkv/core/identity";
import type { StoreBackups } from "@raftkv/server/backup-files";
import type { Invocation } from "../../command.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { textTable } from "../../terminal/table.ts";
import {
  allCorruptFailure,
  describeStores,
  formatBackupTime,
  IntactBackupFinder,
  listBackupsByStore,
  requireNamedStore,
  resolveBackupDirectory,
  severalStoresFailure,
} from "./backup_directory.ts";

/** Prints a line for each backup, store by store; with `--latest`, only the path of the one to restore. */
export async function list(
  invocation: Invocation<"latest", "store">,
  given?: string,
): Promise<ExitCode> {
  const { flags } = invocation;
  const directory = resolveBackupDirectory(invocation, given);
  const all = await listBackupsByStore(directory);
  const name = flags.get("store");
  const stores = name === undefined ? all : [requireNamedStore(all, name)];
  if (flags.has("latest")) await printLatest(invocation, { directory, stores });
  else await printAll(invocation, stores);
  return EXIT.ok;
}

async function printLatest(
  invocation: Invocation,
  { directory, stores }: { readonly directory: string; readonly stores: readonly StoreBackups[] },
): Promise<void> {
  const store = storeToRestoreIfOnlyOne(stores);
  if (store === null) throw severalStoresFailure(directory, stores);
  const checker = new IntactBackupFinder(invocation);
  const backup = await checker.firstIntact(store.backups.toReversed());
  if (backup === null) throw allCorruptFailure(directory);
  await invocation.output.result({
    json: { ...backup, damaged: checker.damaged },
    text: backup.path,
  });
}

async function printAll({ output }: Invocation, stores: readonly StoreBackups[]): Promise<void> {
  const backups = stores.flatMap((store) => store.backups);
  const rows = backups.map((
    backup,
  ) => [formatBackupTime(backup), `${backup.revision}`, backup.path]);
  await output.result({
    json: backups,
    text: await textTable(["TAKEN", "REVISION", "FILE"], rows),
  });
  if (stores.length === 1) return;
  const heading =
    `these are the backups of ${stores.length} stores, in this order; choose one with --store`;
  await output.note(`${heading}\n${describeStores(stores)}`);
}
