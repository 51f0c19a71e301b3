// The mistakes that break Raft's assumptions, which the code calls breaches: "Lost volumes" in
// docs/operations.md warns of them. Acknowledged writes may be lost, so each of them ends its run.
// `../checks/last_copy.ts` and `../checks/strays.ts` check I72 and I70 afterwards.
//
// I72: If all disks are rolled back, the newer backups stay, and `health` is critical about them.
//
// I73: A removed member exits once it reaches a member, even while it has a leader.
//
// A violation:
// 1. B is removed while it is down.
// 2. B starts beside a hidden clone of A, and the two elect a leader.
// 3. B reaches the real members again, and keeps running. That breaks I73.
//
// Exceptions:
// - I73 is not checked if the real store does not serve.

import { BACKUP_ROTATION_MS } from "../checks/backups.ts";
import { checkNoSilentWriteLoss } from "../checks/last_copy.ts";
import { doAllServeLinearizableRead, TIME_TO_SERVE_MS_MAX } from "../checks/serving.ts";
import { checkHealthReportsTwoStores } from "../checks/strays.ts";
import type { Machine } from "../site/machine.ts";
import type { PartitionPredicate } from "../world/network.ts";
import { runHealth } from "./health.ts";
import { type Procedure, type ProcedureRun, resultOrFailure } from "./operator.ts";
import { remove, stopAndDisableNode } from "./repair.ts";

/**
 * The operator's mistakes that break Raft's assumptions, such as starting a node on an old copy of
 * its disk.
 */
export const ASSUMPTION_BREAKING_MISTAKES: readonly Procedure[] = [
  {
    name: "old-disk",
    what: "at the end, a disk is set back, while other members lag or are away",
    share: 0.2,
    run: rollBackOneDisk,
  },
  {
    name: "old-disks",
    what: "at the end, all data disks are set back, and newer backups survive",
    share: 0.15,
    run: rollBackAllDisks,
  },
  {
    name: "hidden-clone",
    what: "at the end, a clone runs that its original cannot hear, perhaps beside a removed member",
    share: 0.15,
    run: runPartitionedClone,
  },
];

/** The errors with which a node exits when it detects that Raft's assumptions were broken. */
const BROKEN_ASSUMPTION_ERRORS = [
  "LogSetBackError",
  "StateDivergedError",
  "RunsTwiceError",
  "InvariantViolation: one leader per term",
];

function markAssumptionsBroken({ site }: ProcedureRun): void {
  site.store.isBreached = true;
  for (const machine of site.machines) {
    machine.expectedErrors = [...machine.expectedErrors, ...BROKEN_ASSUMPTION_ERRORS];
  }
}

async function rollBackOneDisk(job: ProcedureRun): Promise<void> {
  const { site, operator, prng } = job;
  const [victim, ...others] = prng.shuffled(site.members) as [Machine, ...Machine[]];
  const lagging = others.splice(0, Math.floor(others.length / 2)).filter(() => prng.chance(0.9));
  const volume = victim.copyVolume();
  for (const machine of lagging) await stopAndDisableNode(job, machine);
  const keys = await writeNewKeysThroughNode(job, victim);
  await stopAndDisableNode(job, victim);
  for (const witness of others) if (prng.chance(0.85)) await stopAndDisableNode(job, witness);
  markAssumptionsBroken(job);
  victim.mount(volume);
  for (const machine of [victim, ...lagging]) machine.start();
  await job.pause(1_000, 4_000);
  // After two snapshots, a leader has no entries left to compare with those of a node that still
  // holds the lost writes.
  for (let rounds = prng.pick([0, 1, 3, 3])!; rounds > 0; rounds--) {
    keys.push(...await writeNewKeysThroughNode(job, victim));
    await Promise.all(
      [victim, ...lagging].map((machine) =>
        resultOrFailure(operator.curl(machine).request("POST", "/v1/snapshot"))
      ),
    );
  }
  await checkNoSilentWriteLoss(job, keys);
}

async function rollBackAllDisks(job: ProcedureRun): Promise<void> {
  const { site, operator, prng } = job;
  if (!site.plan.hasBackups) return;
  const members = [...site.members];
  const volumes = members.map((machine) => machine.copyVolume());
  // The logs may hold a few entries that no node has applied yet.
  const unapplied = members.map(({ run }) => run!.status!.lastIndex - run!.status!.appliedIndex);
  const revision = site.store.revision + Math.max(...unapplied);
  await writeNewKeysThroughNode(job, prng.pick(members)!);
  await job.pause(3_000, 7_000);
  for (const machine of members) await stopAndDisableNode(job, machine);
  markAssumptionsBroken(job);
  const lostRevision = site.store.revision;
  await site.hold(async () => {
    const lost = members.flatMap(({ backups }) => backups.keepAfter(site.storeName, revision));
    if (lost.length === 0) return;
    members.forEach((machine, at) => machine.mount(volumes[at]!));
    for (const machine of members) machine.start();
    for (let last = 0; last <= lostRevision;) {
      last = (await job.retry("a write", () =>
        operator.command((kv) => kv.put("again", 1)))).revision;
    }
    await site.world.sleep(BACKUP_ROTATION_MS);
    const findings = await runHealth(operator, members);
    if (findings.some(({ kind, level }) => kind === "backup" && level === "critical")) {
      site.world.hit("backups outlive a disk that was set back");
    } else site.world.fail("lastCopy", `No finding names the lost writes in ${lost}`);
  });
}

async function runPartitionedClone(job: ProcedureRun): Promise<void> {
  const { site, operator, prng } = job;
  const [original, ...others] = prng.shuffled(site.members) as [Machine, ...Machine[]];
  const clone = site.addMachine();
  clone.flags = original.flags;
  clone.mount(original.copyVolume());
  const allies = others.splice(0, Math.floor(others.length / 2));
  const removed = prng.chance(0.6) ? allies[0] : undefined;
  if (removed !== undefined) {
    await stopAndDisableNode(job, removed);
    await remove(job, removed.nodeId!);
    removed.expectedErrors = ["NotAMemberError"];
  }
  markAssumptionsBroken(job);
  const hidden = partitionPredicateBetween([clone], [original, ...others]);
  site.network.cuts.add(hidden);
  const apart = partitionPredicateBetween(allies.filter(() => prng.chance(0.8)), [
    original,
    ...others,
  ]);
  site.network.cuts.add(apart);
  for (const machine of [clone, ...allies]) machine.start();
  await job.pause(3_000, 8_000);
  const keys = await Promise.all([
    writeNewKeysThroughNode(job, clone),
    writeNewKeysThroughNode(job, original),
  ]);
  await site.hold(async () => {
    site.network.cuts.add(hidden).add(apart);
    site.startEnabled();
    const leaders = [...site.machines].filter(({ run }) => run?.status?.role === "leader");
    if (leaders.length > 1) await checkHealthReportsTwoStores(operator, leaders);
    site.network.cuts.delete(apart);
    if (removed !== undefined) await checkRemovedMemberExits(job, { removed, member: original });
  });
  await checkNoSilentWriteLoss(job, keys.flat());
}

/** Checks that a removed member exits while a member serves, although it may have a leader. */
async function checkRemovedMemberExits(
  { site, operator }: ProcedureRun,
  { removed, member }: { readonly removed: Machine; readonly member: Machine },
): Promise<void> {
  const { world } = site;
  if (await world.until(() => removed.hasFailed, TIME_TO_SERVE_MS_MAX)) {
    world.hit("a removed member exits beside a clone");
  } else if (await doAllServeLinearizableRead(operator, [member])) {
    world.fail("removed", `${removed.name} runs on:\n${site.describe()}`);
  }
}

/**
 * Tries to write some new keys through a node. Returns all their names, even if a write has failed.
 */
async function writeNewKeysThroughNode(
  { site, operator }: ProcedureRun,
  machine: Machine,
): Promise<string[]> {
  const prefix = `breach/${machine.name}/${Math.floor(site.world.nowMs)}/`;
  const keys = Array.from({ length: 8 }, (_, at) => prefix + at);
  const curl = operator.curl(machine);
  await Promise.all(keys.map((key) => resultOrFailure(curl.put(key, FILLER_VALUE))));
  return keys;
}

/**
 * The value that `writeNewKeysThroughNode` gives each key. Eight of them fill a segment of the log.
 */
const FILLER_VALUE = "x".repeat(2_500);

function partitionPredicateBetween(
  one: readonly Machine[],
  other: readonly Machine[],
): PartitionPredicate {
  const has = (side: readonly Machine[], at: string) => side.some(({ address }) => address === at);
  return (from, to) => (has(one, from) && has(other, to)) || (has(other, from) && has(one, to));
}
