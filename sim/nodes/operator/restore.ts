// Follows "Restore" in docs/backup.md. The operator may try the old settings first, and repeats the
// restore with new ones if the store does not serve.
//
// I71: The manual's steps choose the latest good backup of the store that the operator means.
//
// A violation:
// 1. A host has backups of the real store, and newer ones of an accidental store.
// 2. The operator asks for the latest backup.
// 3. The command names one of the accidental store.
//
// Exceptions:
// - A host without a good backup of the real store is not checked. It offers no right choice.

import { loadBackupFrom, restoreBackup } from "@raftkv/cli";
import { storeToRestoreIfOnlyOne } from "@raftkv/core/identity";
import { configurationOf, type NodeId } from "@raftkv/core/raft";
import { parseClusterList, parseScheduledBackupNames } from "@raftkv/server";
import { storesOf } from "@raftkv/server/backup-files";
import { BackupDamagedError } from "@raftkv/storage/backup";
import { basename } from "node:path/posix";
import { BACKUP_DIRECTORY } from "../checks/backups.ts";
import { Failure } from "../clients/store_client.ts";
import { DATA_DIRECTORY, type Machine } from "../site/machine.ts";
import { Store } from "../site/store.ts";
import { inspectBackup } from "./maintenance.ts";
import type { Backup, ProcedureRun } from "./operator.ts";
import { remove, stopAndDisableNode, troubleshootUntilVoter } from "./repair.ts";

/**
 * Returns the backup that `snapshot list --latest` names on a host. Returns null if it names none,
 * or if the host has no good backup of the current store. Among several stores, the operator
 * chooses the id that `member list` has printed.
 */
export async function chooseAndCheckLatestBackup(
  job: ProcedureRun,
  host: Machine,
): Promise<Backup | null> {
  const { world, storeName } = job.site;
  const { drive: { files }, backups } = host;
  const { storeId } = await job.members();
  const stores = storesOf(
    parseScheduledBackupNames(files.fileNames(BACKUP_DIRECTORY), BACKUP_DIRECTORY),
  );
  const store = storeToRestoreIfOnlyOne(stores) ?? stores.find(({ name }) => name === storeId);
  const good = backups.goodOf(storeName);
  for (const { path } of store?.backups.toReversed() ?? []) {
    const name = basename(path);
    const backup = await inspectBackup(files.readFile(BACKUP_DIRECTORY, name)).catch(nullIfCorrupt);
    if (backup === null) continue;
    // A host with nothing but the backups of an accidental store offers no choice.
    if (good.length === 0) return null;
    if (!good.includes(name) || backups.goodOf(storeName, { above: backup.revision }).length > 0) {
      world.fail("choice", `${host.name} offers ${name}, and the store's backups are ${good}`);
    }
    if (stores.length > 1) world.hit("a backup is chosen among several stores");
    return backup;
  }
  return null;
}

function nullIfCorrupt(error: unknown): null {
  if (error instanceof BackupDamagedError) return null;
  throw error;
}

/**
 * Restores a backup with the settings of a host. Returns false if they lack `--id` or `--cluster`.
 */
export async function maybeRestoreOnMachine(
  { flags, drive }: Machine,
  { bytes }: Backup,
): Promise<boolean> {
  const { id, cluster } = flags;
  if (id === undefined || cluster === undefined) return false;
  drive.clearFaults();
  await restoreBackup(await loadBackupFrom(ReadableStream.from([bytes]), "backup"), {
    directory: DATA_DIRECTORY,
    id: id as NodeId,
    members: parseClusterList(cluster)!,
    dateMs: 0,
    vfs: drive.files,
  });
  return true;
}

/** Replaces the store with a backup, by restoring it on all members. */
export async function restoreAll(job: ProcedureRun, backup: Backup): Promise<void> {
  const { site, prng } = job;
  if (prng.chance(0.5) && await maybeRestoreWithOldSettings(job, backup)) return;
  await stopAndWipeAllMembers(job, backup);
  site.store = site.bootstrap();
  await restoreAndStartAllMembers(job, backup);
}

/**
 * Restores with the old settings, and returns whether the store serves. If so, the hosts that could
 * not restore join it.
 */
async function maybeRestoreWithOldSettings(job: ProcedureRun, backup: Backup): Promise<boolean> {
  const { site, operator } = job;
  const [list, otherList] = new Set(
    [...site.members].flatMap(({ flags }) => flags["cluster"] ?? []),
  );
  if (list === undefined || otherList !== undefined) return false;
  const listed = parseClusterList(list)!;
  await stopAndWipeAllMembers(job, backup);
  site.store = new Store(site.world, configurationOf(listed));
  const absent = listed.filter(({ id }) =>
    [...site.members].every(({ flags }) => flags["id"] !== id)
  );
  for (const { id } of absent) site.store.dismissed.add(id);
  await restoreAndStartAllMembers(job, backup);
  await job.pause(1_000, 3_000);
  if (await operator.command((kv) => kv.members()) instanceof Failure) return false;
  // `health` advises to remove a member that does not respond.
  for (const { id } of absent) await remove(job, id);
  await Promise.all([...site.members].map((machine) => troubleshootUntilVoter(job, machine)));
  site.world.hit("a restore with old settings serves");
  return true;
}

async function stopAndWipeAllMembers(job: ProcedureRun, { revision }: Backup): Promise<void> {
  for (const machine of job.site.members) await stopAndDisableNode(job, machine);
  for (const machine of job.site.members) machine.wipe(revision);
  job.operator.inRepair.clear();
}

async function restoreAndStartAllMembers(job: ProcedureRun, backup: Backup): Promise<void> {
  const { site, operator, prng } = job;
  for (const machine of site.members) {
    if (await maybeRestoreOnMachine(machine, backup)) continue;
    machine.hasOldSettings = true;
    operator.inRepair.add(machine);
  }
  for (const machine of prng.shuffled(site.members)) {
    machine.start();
    await job.pause(1, 1_500);
  }
}
