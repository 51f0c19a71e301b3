// `raftkv snapshot remove`: deletes the scheduled backups of a store that has ended.

import { removeBackup, type StoreBackups } from "@raftkv/server/backup-files";
import type { Invocation } from "../../command.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { CommandFailure, UsageError } from "../../failures.ts";
import { countWithNoun } from "../../parse/units.ts";
import { confirm } from "../../terminal/confirm.ts";
import { fileOperationFailure } from "./backup_file.ts";
import {
  listBackupsByStore,
  requireNamedStore,
  resolveBackupDirectory,
} from "./backup_directory.ts";

/** Deletes the backups of one store, after the user has agreed. */
export async function remove(
  invocation: Invocation<"force" | "yes", "store">,
  given?: string,
): Promise<ExitCode> {
  const { flags, output } = invocation;
  const directory = resolveBackupDirectory(invocation, given);
  const name = flags.get("store");
  if (name === undefined) {
    throw new UsageError(`Missing --store: Choose one from raftkv snapshot list ${directory}`);
  }
  const stores = await listBackupsByStore(directory);
  const store = requireNamedStore(stores, name);
  if (!flags.has("force")) checkStoreIsSuperseded(store, stores);
  const { backups } = store;
  const what = `${countWithNoun(backups.length, "backup")} of the store ${name}`;
  const explanation = `This deletes ${what} from ${directory}, up to revision ` +
    `${backups.at(-1)!.revision}. It cannot be undone.`;
  await confirm(invocation, { explanation, refusal: "Nothing was deleted" });
  const removed = backups.map(({ path }) => path);
  for (const path of removed) {
    await removeBackup(path).catch((error) => {
      throw fileOperationFailure(error, `Cannot delete "${path}"`);
    });
  }
  await output.result({ json: { store: name, removed }, text: `deleted ${what}` });
  return EXIT.ok;
}

/**
 * Checks that another store has a later backup, which shows that this store is no longer in use.
 *
 * @throws {CommandFailure} if none has
 */
function checkStoreIsSuperseded(store: StoreBackups, stores: readonly StoreBackups[]): void {
  if (stores.some((other) => other !== store && other.endMs >= store.endMs)) return;
  const message = `Cannot delete the backups of ${store.name}: No other store has a later backup ` +
    "here, so this one may still run or be the one to restore; add --force if you are sure";
  throw new CommandFailure(message, { code: "latest_store" });
}
