// The real or apparent losses of a whole store, and the procedures that lead to a serving store
// again. `../checks/agreement.ts` then compares the contents (I60).
//
// I70: After a total loss, `health` advises to restore a backup of the lost store. It gives no such
// advice while the store has all its data.
//
// A violation:
// 1. All members start without their volumes, bootstrap a new store by accident, and back it up.
// 2. The volumes return, and the real store serves again.
// 3. `health` advises to restore the backup of the accidental store.
//
// Exceptions:
// - Once a clock has been wrong, `health` may take either store for the lost one. Only the dates of
//   their backups say which came first.

import { basename } from "node:path/posix";
import { BACKUP_DIRECTORY, BACKUP_ROTATION_MS } from "../checks/backups.ts";
import { noResponseFailure } from "../clients/store_client.ts";
import type { OptionalRunFeature } from "../plan.ts";
import { advisedBackupPath, runHealth } from "./health.ts";
import { downloadAndCheckBackup, inspectBackup } from "./maintenance.ts";
import { remountVolume } from "./mistakes.ts";
import type { ProcedureRun } from "./operator.ts";
import { loseMajorityAndRecover } from "./recover.ts";
import { killAndWipeNode, stopAndDisableNode } from "./repair.ts";
import { chooseAndCheckLatestBackup, restoreAll } from "./restore.ts";

/**
 * The real or apparent loss of a whole store, with the operator's steps that lead to a serving
 * store again. It begins only once all members have the same state.
 */
export interface Disaster extends OptionalRunFeature {
  /**
   * Resolves once the new store's members run. The result is the last revision of the old store
   * that the new one has kept, or Infinity if the old store itself serves again.
   */
  run(job: ProcedureRun): Promise<number>;
}

/** The ways in which a run can lose its whole store, each with the operator's response. */
export const DISASTERS: readonly Disaster[] = [
  {
    name: "restore",
    what: "all members lose their data, and restore a backup",
    share: 0.15,
    run: restoreAllFromRandomBackup,
  },
  {
    name: "recover",
    what: "a majority loses its data, and one member recovers",
    share: 0.25,
    run: loseMajorityAndRecover,
  },
  {
    name: "total-loss",
    what: "all members lose their data, and start empty beside their scheduled backups",
    share: 0.2,
    run: wipeAllAndCheckRestoreAdvice,
  },
  {
    name: "forgotten-volumes",
    what: "all members start without their volumes, which return later",
    share: 0.25,
    run: startEmptyThenRemountVolumes,
  },
];

/**
 * Whether a clock has been wrong, so that the dates of backups may put two stores in the wrong
 * order.
 */
function hasAnyClockBeenWrong({ site }: ProcedureRun): boolean {
  return site.wrongClocks.size > 0;
}

async function wipeAllAndCheckRestoreAdvice(job: ProcedureRun): Promise<number> {
  const { site, operator } = job;
  const lost = site.store;
  for (const machine of site.members) machine.wipe(0);
  site.store = site.bootstrap();
  for (const machine of site.members) machine.start();
  const hasBackup = () =>
    [...site.members].some(({ backups }) => backups.goodOf(lost.name, { above: 1 }).length > 0);
  const advice = () =>
    job.retry("the finding about the lost store", async () => {
      if (!hasBackup()) return null;
      const findings = await runHealth(operator, site.members);
      const isNamed = findings.some(({ problem }) => problem.includes("of another store"));
      return advisedBackupPath(findings) ??
        (isNamed && hasAnyClockBeenWrong(job)
          ? null
          : noResponseFailure("No finding names the restore"));
    });
  if (await advice() === null) return 0;
  while (site.store.revision <= lost.revision) {
    await operator.command((kv) =>
      Promise.all(Array.from({ length: 50 }, () => kv.put("anew", 1)))
    );
  }
  site.world.hit("an empty store passes the revision of a lost one's backups");
  if (job.prng.chance(0.5)) return 0;
  const name = basename(await advice() ?? "");
  const host = [...site.members].find(({ backups }) => backups.goodOf(lost.name).includes(name));
  if (host === undefined) return 0;
  const backup = await inspectBackup(host.drive.files.readFile(BACKUP_DIRECTORY, name));
  await restoreAll(job, backup);
  return backup.revision;
}

async function restoreAllFromRandomBackup(job: ProcedureRun): Promise<number> {
  const { site, operator, prng } = job;
  const scheduled = await chooseAndCheckLatestBackup(job, prng.pick([...site.members])!);
  site.world.hit(
    scheduled === null ? "a saved backup is restored" : "a scheduled backup is restored",
  );
  const backup = scheduled ?? prng.pick(operator.backups) ?? await downloadAndCheckBackup(job);
  await restoreAll(job, backup);
  return backup.revision;
}

/**
 * Starts all members on empty directories, as if their volumes were not mounted, and then brings
 * the volumes back one by one. A restore from a backup may follow.
 */
async function startEmptyThenRemountVolumes(job: ProcedureRun): Promise<number> {
  const { site, operator, prng } = job;
  const members = prng.shuffled(site.members);
  for (const machine of members) await stopAndDisableNode(job, machine);
  const volumes = new Map(members.map((machine) => [machine, machine.copyVolume()]));
  // Once a majority is back, the other hosts may heal before their volumes return.
  const late = members.slice(Math.floor(members.length / 2) + 1);
  for (const machine of late) killAndWipeNode(job, machine);
  for (const machine of members) {
    machine.wipe(0);
    machine.hasOldSettings = true;
    machine.start();
  }
  await job.pause(4_000, 12_000);
  for (const [machine, volume] of volumes) {
    if (late.includes(machine)) continue;
    await stopAndDisableNode(job, machine);
    machine.mount(volume);
    machine.start();
    await job.pause(10, 4_000);
  }
  await Promise.all(
    late.map((machine) => remountVolume(job, { machine, volume: volumes.get(machine)! })),
  );
  for (const machine of members) await job.ready(machine);
  site.world.hit("all volumes return after an accidental store");
  if (!site.plan.hasBackups) return Infinity;
  await job.pause(BACKUP_ROTATION_MS / 2, 1.5 * BACKUP_ROTATION_MS);
  const advised = advisedBackupPath(await runHealth(operator, members));
  if (advised !== undefined && !hasAnyClockBeenWrong(job)) {
    site.world.fail(
      "health",
      `The store has all its data, and health advises to restore ${advised}`,
    );
  }
  return prng.chance(0.5) ? await restoreAllFromRandomBackup(job) : Infinity;
}
