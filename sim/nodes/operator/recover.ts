// Follows "A lost majority" in docs/operations.md. The empty nodes start with their old settings.
//
// I55: Members that have lost their volumes elect no leader and serve no read while a member has the
// data. They exit, or say what they wait for.
//
// I60: A stale backup of the survivor is marked as stale, and holds the revision that the survivor
// had.
//
// A violation:
// 1. B and C lose their volumes, while A keeps its data.
// 2. B and C start empty, and elect a leader among themselves.
// 3. They serve reads from an empty store beside A, which breaks I55.
//
// Exceptions:
// - An empty node whose `--cluster` does not name the survivor is not checked. It cannot know of
//   that member, and keeps running as a separate store.

import { buildInitialDataFromStorage } from "@raftkv/cli";
import { KvStateMachine } from "@raftkv/core/kv";
import { configurationOf, type Member } from "@raftkv/core/raft";
import { recoverAsNewCluster } from "@raftkv/storage/recover";
import { TIME_TO_SERVE_MS_MAX } from "../checks/serving.ts";
import { Failure } from "../clients/store_client.ts";
import { DATA_DIRECTORY, type Machine } from "../site/machine.ts";
import { RequiredRevisionTracker } from "../site/past_state.ts";
import { Store } from "../site/store.ts";
import type { Drive } from "../world/drive.ts";
import { downloadBackup, inspectBackup } from "./maintenance.ts";
import { type ProcedureRun, resultOrFailure } from "./operator.ts";
import {
  killAndWipeNode,
  stopAndDisableNode,
  troubleshootUntilVoter,
  urlsInSettingsOf,
} from "./repair.ts";

/** The only member that still has its data, and the members that have lost theirs. */
interface SurvivorAndLostMembers {
  readonly survivor: Machine;
  readonly lost: readonly Machine[];
}

/**
 * Lets all members but one lose their data, and recovers. Returns the last revision that is kept.
 */
export async function loseMajorityAndRecover(job: ProcedureRun): Promise<number> {
  const { site, prng } = job;
  const [survivor, ...lost] = prng.shuffled(site.members) as [Machine, ...Machine[]];
  for (const machine of lost) {
    killAndWipeNode(job, machine);
    machine.hasOldSettings = true;
  }
  if (prng.chance(0.5)) await downloadAndCheckStaleBackup(job, survivor);
  if (prng.chance(0.7)) await startWhileSurvivorIsDown(job, { survivor, lost });
  await site.holdRunning(() => checkNoSecondStore(job, { survivor, lost }));
  await stopAndDisableNode(job, survivor);
  const member = { id: survivor.nodeId!, url: survivor.url };
  const { revision } = await forceNewClusterOnDrive(job, { ...member, drive: survivor.drive });
  site.store = new Store(site.world, configurationOf([member]));
  survivor.past = new RequiredRevisionTracker(revision);
  survivor.start();
  await Promise.all(lost.map((machine) => troubleshootUntilVoter(job, machine)));
  site.world.hit("a cluster is recovered from one member");
  return revision;
}

/**
 * Does what `raftkv recover --force-new-cluster` does. Returns the state, and the last revision
 * kept.
 */
export async function forceNewClusterOnDrive(
  { site, prng }: ProcedureRun,
  { drive, ...member }: Member & { readonly drive: Drive },
): Promise<{ readonly state: KvStateMachine; readonly revision: number }> {
  const nowMs = Math.floor(site.world.startDateMs + site.world.nowMs);
  const clusterId = prng.bytes(16).toHex();
  drive.clearFaults();
  let kept;
  await recoverAsNewCluster(DATA_DIRECTORY, {
    nodeId: member.id,
    vfs: drive.files,
    verifier: () => new KvStateMachine().verifier(),
    async rebuild(store) {
      const rebuilt = await buildInitialDataFromStorage(store, { clusterId, member, nowMs });
      kept = { state: rebuilt.machine, revision: rebuilt.lastRevision };
      return rebuilt.initialData;
    },
  });
  return kept!;
}

/**
 * Downloads a stale backup from the only member that still has its data, and checks the backup's
 * revision and stale flag. That member was up to date before the others lost their data.
 */
async function downloadAndCheckStaleBackup(job: ProcedureRun, survivor: Machine): Promise<void> {
  const { world, store } = job.site;
  const { run } = survivor;
  const agreed = run!.status!.revision;
  await job.pause(10, 3_000);
  const bytes = await downloadBackup(job, "stale");
  const { revision, isStale } = await inspectBackup(bytes);
  const least = survivor.run === run ? agreed : survivor.past.revision;
  if (!isStale || revision < least || revision > store.revision) {
    world.fail("backup", `A stale backup has revision ${revision} of ${least}; marked: ${isStale}`);
  }
  world.hit("a stale backup is saved without a majority");
}

/** Returns the empty nodes whose `--cluster` names the survivor. The others cannot know of it. */
function emptyNodesThatListSurvivor(
  { site }: ProcedureRun,
  { survivor, lost }: SurvivorAndLostMembers,
): readonly Machine[] {
  const entry = `${site.plan.heals ? "" : survivor.nodeId}=${survivor.url}`;
  return lost.filter((machine) =>
    machine.flags["cluster"]?.includes(entry) && urlsInSettingsOf(machine).includes(survivor.url)
  );
}

/**
 * Starts the empty nodes while the only member with data is down. They must elect no leader.
 * With `--heal off`, they must exit once that member returns.
 */
async function startWhileSurvivorIsDown(
  job: ProcedureRun,
  remains: SurvivorAndLostMembers,
): Promise<void> {
  const { site } = job;
  const { world, plan } = site;
  const { survivor, lost } = remains;
  const empty = emptyNodesThatListSurvivor(job, remains);
  await stopAndDisableNode(job, survivor);
  for (const machine of lost) machine.start();
  await job.pause(2_000, 6_000);
  const founder = empty.find(({ run }) => run?.status?.role === "leader");
  if (founder !== undefined) {
    world.fail("secondStore", `${founder.name} leads, and the member with the data is silent`);
  }
  survivor.start();
  if (plan.heals) return;
  await site.holdRunning(async () => {
    const haveExited = () => empty.every(({ hasFailed }) => hasFailed);
    if (await world.until(haveExited, TIME_TO_SERVE_MS_MAX)) return;
    world.fail("secondStore", `Empty nodes run on beside ${survivor.name}:\n${site.describe()}`);
  });
  if (empty.length > 1) world.hit("empty founders wait for the member with the data");
}

/** Checks that the empty nodes serve no read until each has exited or said what it waits for. */
async function checkNoSecondStore(
  job: ProcedureRun,
  remains: SurvivorAndLostMembers,
): Promise<void> {
  const { site, operator } = job;
  const { world } = site;
  const { survivor, lost } = remains;
  await world.until(() => !!survivor.run?.node);
  for (const machine of lost) if (!machine.hasFailed) machine.start();
  job.waitsFor = "the exit of the empty nodes, or their reason to wait";
  const empty = emptyNodesThatListSurvivor(job, remains);
  while (empty.some(({ hasFailed, run }) => !hasFailed && !run?.waitsFor)) {
    await Promise.all(empty.map(async (machine) => {
      const result = await resultOrFailure(operator.curl(machine).count("", "linearizable"));
      if (result instanceof Failure) return;
      world.fail("secondStore", `${machine.name} is empty, and serves ${JSON.stringify(result)}`);
    }));
    await world.sleep(job.prng.logUniform(100, 500));
  }
}
