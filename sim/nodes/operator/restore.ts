// Restores a saved backup with `raftkv snapshot restore` on each member. The operator may try the old
// settings first, and repeats the restore with new ones if the store does not serve.
// `restore_setting.ts` has the restore by `--restore`.

import { loadBackupFrom, restoreBackup } from "@raftkv/cli";
import { configurationOf, type NodeId } from "@raftkv/core/raft";
import { parseClusterList } from "@raftkv/server";
import { Failure } from "../clients/store_client.ts";
import { DATA_DIRECTORY, type Machine } from "../site/machine.ts";
import { Store } from "../site/store.ts";
import type { Backup, ProcedureRun } from "./operator.ts";
import { remove, stopAndDisableNode, troubleshootUntilVoter } from "./repair.ts";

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
