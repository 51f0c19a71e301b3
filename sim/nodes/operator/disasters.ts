// The procedures that end a store and begin another: "Restore" in docs/backup.md, and "A lost majority"
// in docs/operations.md.

import { loadBackupFrom, rebuildFrom, restoreBackup } from "@raftkv/cli/internal";
import { findingsOf } from "@raftkv/core/api/findings";
import { KvStateMachine } from "@raftkv/core/kv";
import { configurationOf } from "@raftkv/core/raft";
import { WALL_AT_START_MS } from "@raftkv/sim/internal";
import { recoverAsNewCluster } from "@raftkv/storage/recover";
import { BACKUPS } from "../checks/backup_shelf.ts";
import { SERVING_MS_MAX } from "../checks/majority.ts";
import { Failure, noResponse } from "../clients/store_client.ts";
import type { Happening } from "../plan.ts";
import { DATA, type Machine } from "../site/machine.ts";
import { PastState } from "../site/past_state.ts";
import { Store } from "../site/store.ts";
import { inspectBackup, saveBackup } from "./maintenance.ts";
import { joinFlags, shutDown, untilVoter } from "./members.ts";
import { type Backup, type Job, orFailure } from "./operator.ts";

/** The loss of a store whose members agree, and the way to the next one. */
export interface Disaster extends Happening {
  /** Resolves to the last revision of the old store that the new one has, once its members vote. */
  run(job: Job): Promise<number>;
}

/** The disasters. */
export const DISASTERS: readonly Disaster[] = [
  {
    name: "restore",
    what: "all members lose their data, and restore a backup",
    share: 0.15,
    run: restore,
  },
  {
    name: "recover",
    what: "a majority loses its data, and one member recovers",
    share: 0.25,
    run: recover,
  },
  {
    name: "total-loss",
    what: "all members lose their data, and start empty beside their scheduled backups",
    share: 0.2,
    run: startAnew,
  },
];

async function startAnew(job: Job): Promise<number> {
  const { site, operator } = job;
  const { revision } = site.store;
  for (const machine of site.members) machine.wipe(0);
  const backups = await Promise.all(
    [...site.members].flatMap(({ drive: { files }, backups }) =>
      backups.good.map((name) => inspectBackup(files.readFile(BACKUPS, name)))
    ),
  );
  site.store = site.found();
  for (const machine of site.members) machine.start();
  if (backups.every((backup) => backup.revision === 1)) return 0;
  await job.retry("the finding about the lost store", () =>
    operator.command(async (kv) => {
      const isNamed = findingsOf(await kv.status())
        .some(({ level, remedy }) => level === "critical" && remedy.includes("snapshot restore"));
      return isNamed || noResponse("No finding names the restore");
    }));
  while (site.store.revision <= revision) {
    await operator.command((kv) =>
      Promise.all(Array.from({ length: 50 }, () => kv.put("anew", 1)))
    );
  }
  site.world.hit("an empty store passes the revision of a lost one's backups");
  return 0;
}

async function restore(job: Job): Promise<number> {
  const { site } = job;
  const { bytes, revision } = await chooseBackup(job);
  await restoreAll(job, { bytes, revision });
  for (const machine of job.dice.shuffled(site.members)) {
    machine.start();
    await job.pause(1, 1_500);
  }
  return revision;
}

async function chooseBackup(job: Job): Promise<Backup> {
  const { site, operator, dice } = job;
  const { drive: { files }, backups } = dice.pick([...site.members])!;
  const name = dice.pick(backups.good);
  site.world.hit(
    name === undefined ? "a saved backup is restored" : "a scheduled backup is restored",
  );
  if (name !== undefined) return await inspectBackup(files.readFile(BACKUPS, name));
  return dice.pick(operator.backups) ?? await saveBackup(job);
}

async function recover(job: Job): Promise<number> {
  const { site, dice } = job;
  const [survivor, ...lost] = dice.shuffled(site.members) as [Machine, ...Machine[]];
  for (const machine of lost) machine.wipe(site.store.revision);
  if (dice.chance(0.5)) await saveStaleBackup(job, survivor);
  const waiting = lost.filter((machine) => findsSurvivor(job, { machine, survivor }));
  // Only without healing can a second store arise, and few runs are without.
  const isAway = dice.chance(site.plan.heals ? 0.5 : 0.9);
  if (isAway) await shutDown(job, survivor);
  for (const machine of waiting) {
    machine.expectedErrors = site.plan.heals ? [] : ["NotAMemberError"];
    machine.isStray = !site.plan.heals;
    machine.start();
  }
  if (isAway) await letReturn(job, { survivor, empty: waiting });
  await checkNoSecondStore(job, waiting);
  await shutDown(job, survivor);
  const revision = await recoverFrom(job, survivor);
  survivor.start();
  site.members.clear();
  site.members.add(survivor);
  for (const machine of lost) {
    if (site.plan.heals && waiting.includes(machine)) continue;
    machine.wipe(revision);
    machine.expectedErrors = [];
    machine.flags = joinFlags(job, machine);
    machine.start();
  }
  for (const machine of lost) {
    await untilVoter(job, machine);
    site.members.add(machine);
  }
  site.world.hit("a cluster is recovered from one member");
  return revision;
}

/** Saves a backup of the only member that is left, which had agreed with the others. */
async function saveStaleBackup(job: Job, survivor: Machine): Promise<void> {
  const { site: { world, store }, operator } = job;
  const least = survivor.run!.status!.revision;
  await job.pause(10, 3_000);
  const bytes = await job.retry(
    "a stale backup",
    () =>
      operator.command(async (kv) =>
        await new Response(await kv.backup({ consistency: "stale" })).bytes()
      ),
  );
  const { revision, isStale } = await inspectBackup(bytes);
  if (!isStale || revision < least || revision > store.revision) {
    world.fail("backup", `A stale backup has revision ${revision} of ${least}; marked: ${isStale}`);
  }
  world.hit("a stale backup is saved without a majority");
}

/** Whether the manual promises that an empty node with its old settings notices the survivor. */
function findsSurvivor(
  { site }: Job,
  { machine, survivor }: { readonly machine: Machine; readonly survivor: Machine },
): boolean {
  const { cluster = "", join = "", replaces, advertise } = machine.flags;
  // The new cluster knows neither a member to replace nor the new address of one that has moved.
  if (replaces !== undefined || advertise !== undefined) return false;
  if (site.plan.heals) return `${cluster},${join}`.includes(survivor.url);
  return cluster.includes(`${survivor.nodeId}=${survivor.url}`);
}

/** Without healing, empty nodes that hear of no data found a second store. It must end on the return. */
async function letReturn(
  job: Job,
  { survivor, empty }: { readonly survivor: Machine; readonly empty: readonly Machine[] },
): Promise<void> {
  const { world, plan } = job.site;
  await job.pause(2_000, 6_000);
  const founder = empty.find(({ run }) => run?.status?.role === "leader");
  if (founder !== undefined && plan.heals) {
    world.fail("secondStore", `${founder.name} leads, and the member with the data is silent`);
  }
  survivor.start();
  if (plan.heals) return;
  if (!await world.until(() => empty.every(({ hasFailed }) => hasFailed), SERVING_MS_MAX)) {
    world.fail(
      "secondStore",
      `Empty nodes run on beside ${survivor.name}:\n${job.site.describe()}`,
    );
  }
  if (founder !== undefined) world.hit("a second store serves until a member with data returns");
}

/** Empty members must serve nothing while one with data responds. They exit, or say what they wait for. */
async function checkNoSecondStore(job: Job, empty: readonly Machine[]): Promise<void> {
  const { site, operator } = job;
  job.waitsFor = "the exit of the empty nodes, or their reason to wait";
  while (empty.some(({ hasFailed, run }) => !hasFailed && !run?.waitsFor)) {
    await Promise.all(empty.map(async (machine) => {
      const result = await orFailure(operator.curl(machine).count("", "linearizable"));
      if (result instanceof Failure) return;
      site.world.fail(
        "secondStore",
        `${machine.name} is empty, and serves ${JSON.stringify(result)}`,
      );
    }));
    await job.pause(100, 500);
  }
}

/** Does what `raftkv recover --force-new-cluster` does, and returns the last revision that it keeps. */
async function recoverFrom({ site, dice }: Job, survivor: Machine): Promise<number> {
  const member = { id: survivor.nodeId!, url: survivor.url };
  const nowMs = Math.floor(WALL_AT_START_MS + site.world.nowMs);
  let revision = 0;
  await recoverAsNewCluster(DATA, {
    nodeId: member.id,
    vfs: survivor.drive.files,
    verifier: () => new KvStateMachine().verifier(),
    async rebuild(store) {
      const rebuilt = await rebuildFrom(store, {
        clusterId: dice.bytes(16).toHex(),
        member,
        nowMs,
      });
      revision = rebuilt.lastRevision;
      return rebuilt.initialData;
    },
  });
  site.store = new Store(site.world, configurationOf([member]));
  survivor.past = new PastState(revision);
  return revision;
}

/** Stops all members, and replaces their data by a backup. It does not start them. */
export async function restoreAll(
  job: Job,
  { bytes, revision }: { readonly bytes: Uint8Array; readonly revision: number },
): Promise<void> {
  const { site } = job;
  for (const machine of site.members) await shutDown(job, machine);
  const members = site.list;
  for (const [at, machine] of [...site.members].entries()) {
    machine.wipe(revision);
    const backup = await loadBackupFrom(ReadableStream.from([bytes]), "backup");
    const vfs = machine.drive.files;
    await restoreBackup(backup, { directory: DATA, id: members[at]!.id, members, vfs });
  }
  site.store = site.found();
}
