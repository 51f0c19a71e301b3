// The real or apparent losses of a whole store, and the procedures that lead to a serving store
// again. `../checks/agreement.ts` then compares the contents (I60).
//
// I70: `health` does not advise a restore while the store has all its data.
//
// I107: Members that have lost their data begin no store beside backups of the old one. One that refuses
// names that store.
//
// A violation:
// 1. All members start without their volumes, and their bucket does not respond.
// 2. They take that for a bucket without backups, and begin an empty store.
// 3. Their clients find no data, which breaks I107.
//
// Exceptions:
// - I107 is not checked unless each member has a target with a write of the old store.

import { BACKUP_ROTATION_MS } from "../checks/backups.ts";
import { TIME_TO_SERVE_MS_MAX } from "../checks/serving.ts";
import type { OptionalRunFeature } from "../plan.ts";
import { listTargets } from "../site/targets.ts";
import { advisesRestore, runHealth } from "./health.ts";
import { downloadAndCheckBackup } from "./maintenance.ts";
import { remountVolume } from "./mistakes.ts";
import type { ProcedureRun } from "./operator.ts";
import { loseMajorityAndRecover } from "./recover.ts";
import { killAndWipeNode, stopAndDisableNode } from "./repair.ts";
import { restoreAll } from "./restore.ts";
import { noteStore, restoreBySetting } from "./restore_setting.ts";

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
    what: "all members lose their data, and get a saved backup by snapshot restore",
    share: 0.1,
    run: restoreSavedBackup,
  },
  {
    name: "restore-setting",
    what: "all members restart with --restore, on their old directories or on empty ones",
    share: 0.3,
    run: async (job) => (await restoreBySetting(job, await noteStore(job))).revision,
  },
  {
    name: "recover",
    what: "a majority loses its data, and one member recovers",
    share: 0.25,
    run: loseMajorityAndRecover,
  },
  {
    name: "total-loss",
    what: "all members lose their data, and start empty; beside backups, they refuse and restore",
    share: 0.2,
    run: wipeAllAndStart,
  },
  {
    name: "forgotten-volumes",
    what: "all members start without their volumes, which return later",
    share: 0.25,
    run: startEmptyThenRemountVolumes,
  },
];

/** Starts all members on empty directories. They begin an empty store, unless they have backups. */
async function wipeAllAndStart(job: ProcedureRun): Promise<number> {
  const { site, site: { world, plan, members } } = job;
  if (!plan.hasBackups && !plan.hasBucket) {
    for (const machine of members) machine.wipe(0);
    site.store = site.bootstrap();
    for (const machine of members) machine.start();
    return 0;
  }
  // A short storm may not have had a write.
  while (site.store.revision <= EMPTY_STORE_REVISION_MAX) {
    await job.retry("a write", () => job.operator.command((kv) => kv.put("before", 1)));
  }
  const known = await noteStore(job);
  job.waitsFor = "a backup in the reach of each member";
  while (!await haveAllMembersBackups(job, known.storeId)) await job.pause(200, 500);
  for (const machine of members) machine.wipe(0);
  site.bootstrap();
  for (const machine of members) machine.start();
  const refusing = () => members.values().find(({ hasFailed }) => hasFailed);
  const founder = () => members.values().find(({ run }) => !!run?.node);
  await job.until("a refusal", () => (refusing() ?? founder()) !== undefined);
  await job.pause(100, TIME_TO_SERVE_MS_MAX / 2);
  if (founder() !== undefined) world.fail("founding", `${founder()!.name} begins an empty store`);
  else if (!String(refusing()?.lastError ?? known.storeId).includes(known.storeId)) {
    world.fail("founding", `The refusal does not name the store: ${refusing()!.lastError}`);
  }
  world.hit("empty members refuse to begin a store beside backups");
  return (await restoreBySetting(job, known)).revision;
}

/** A store without any write has revision 2 if it requires tokens. */
const EMPTY_STORE_REVISION_MAX = 2;

async function haveAllMembersBackups({ site }: ProcedureRun, storeId: string): Promise<boolean> {
  const holders = (await listTargets(site, site.members)).filter(({ backups, pieces }) =>
    [...backups, ...pieces].some((file) =>
      file.storeId === storeId && file.revision > EMPTY_STORE_REVISION_MAX
    )
  );
  return holders.some(({ machine }) => machine === null) || holders.length === site.members.size;
}

async function restoreSavedBackup(job: ProcedureRun): Promise<number> {
  const backup = job.prng.pick(job.operator.backups) ?? await downloadAndCheckBackup(job);
  await restoreAll(job, backup);
  job.site.world.hit("a saved backup is restored");
  return backup.revision;
}

/**
 * Starts all members on empty directories, as if their volumes were not mounted, and then brings
 * the volumes back one by one. Without backups, they begin an accidental store meanwhile. With backups,
 * a restore may follow.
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
  if (!site.plan.hasBackups && !site.plan.hasBucket) return Infinity;
  await job.pause(BACKUP_ROTATION_MS / 2, 1.5 * BACKUP_ROTATION_MS);
  const advice = (await runHealth(operator, members)).find(advisesRestore);
  if (advice !== undefined) {
    site.world.fail("health", `The store has all its data, and health advises: ${advice.remedy}`);
  }
  return prng.chance(0.5) ? (await restoreBySetting(job, await noteStore(job))).revision : Infinity;
}
