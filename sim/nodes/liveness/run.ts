// Runs one seed of `deno task sim --liveness`, in which disks and links stay slow. `../run.ts`
// checks progress only after it has ended its faults, so it would pass a cluster that mistakes a
// slow member for a dead one.
//
// The core is a majority whose disks and links stay within the limits of docs/guarantees.md. The
// other members may be far slower, hang or die.
//
// I87: While the leader stays the same, every request at a node of the core succeeds. So does every
// write of a real client with a slightly longer timeout. Watches advance, and a lock passes from
// holder to holder.
//
// I88: Slowness does not cause endless elections. A core of equally slow disks elects at most one
// leader, when they turn slow. A split vote may take a further term.
//
// I89: A node whose disk hangs is live but not ready, and `raftkv health` names it. It also names
// a disk with a hung read. It does not report a node of the core as stalled.
//
// A violation:
// 1. Every sync in the core takes a second.
// 2. The leader concludes that its disk hangs, and steps down.
// 3. Each successor does the same, so the terms keep growing. That breaks I88.
//
// Exceptions:
// - A round of requests in which the leader or the term changes may have failures. Another round
//   follows.
// - Unless the leader is in a core of equal disks, the term may rise once for each member. Each
//   leader may step down in favour of a member with a faster disk.
// - Nothing is promised while the leader's link is slower than the limits, so the run kills such a
//   leader. Each kill allows one more term and election.
//
// The workloads `numbers` and `locks` check safety meanwhile, at all nodes.

import { LIMITS } from "@raftkv/core";
import type { ClusterStatusAnswer } from "@raftkv/core/api";
import type { PlanLimits, SeedReport } from "@raftkv/sim";
import { checkRevisionAndVotersAgree } from "../checks/agreement.ts";
import { VirtualLoad } from "../clients/load.ts";
import { runHealth } from "../operator/health.ts";
import type { Operator, ProcedureRun } from "../operator/operator.ts";
import { checkLogFollows, UPLOAD_RESUMES_MS_MAX } from "../operator/log_follows.ts";
import { wipeAndRestart } from "../operator/repair.ts";
import { BUCKET_FAULT_NAME, drawPlan, type Plan } from "../plan.ts";
import type { Machine } from "../site/machine.ts";
import { VirtualCluster } from "../site/virtual_cluster.ts";
import { buildSeedReport, type RunOptions, Storm } from "../storm.ts";
import { BUCKET_FAULT_KINDS } from "../world/bucket.ts";
import { World } from "../world/world.ts";
import { floodAndCheckStability } from "./flood.ts";
import { CounterWriters } from "./programs.ts";
import { sendRequests } from "./requests.ts";
import { SLOWNESS_FEATURES, SlownessInjector } from "./slowness.ts";
import { WatchAndLockClients } from "./waiters.ts";

/** The time that a DNS lookup waits for a dead name server. */
const SLOW_DNS_LOOKUP_MS = 5_000;

/** The length of a round of requests. */
const REQUEST_ROUND_MS = 20_000;

/** The mean time between two steps of the workloads. */
const WORKLOAD_STEP_INTERVAL_MS_MEAN = 600;

/** The time until the other members know of a stall that a node has logged. */
const HOST_REPORT_MS_MAX = 2_000;

/** Derives the plan of a run with lasting slowness from its seed. */
export function planOf(seed: number, limits: PlanLimits = {}): Plan {
  const plan = drawPlan(seed, SLOWNESS_FEATURES, limits);
  return {
    ...plan,
    founders: plan.founders + plan.joiners,
    joiners: 0,
    heals: plan.heals || plan.faults.includes("lost-disk"),
    // Scheduled backups report a hung disk as a failure, which the run would count as a violation.
    hasBackups: plan.hasBackups && !plan.faults.some((name) => /^(?:hung|bad)-disk$/.test(name)),
    ...plan.faults.includes("slow-disks") && {
      // A write that begins a segment waits for four syncs, so small segments would multiply the
      // delay.
      segmentBytes: LIMITS.segmentBytesMax,
      logMemoryBytes: LIMITS.logMemoryBytes,
      // The leader's log must hold the writes of a few syncs. Otherwise even a follower that keeps
      // up would need snapshots.
      snapshotLogBytes: Math.max(plan.snapshotLogBytes, 30_000),
    },
  };
}

/** Runs one seed. A violated invariant is returned in the report, and is not thrown. */
export async function runSeed(seed: number, options: RunOptions = {}): Promise<SeedReport> {
  const plan = planOf(seed, options);
  const world = new World(seed);
  world.trace.onLine = options.onLine ?? null;
  const site = new VirtualCluster(world, plan);
  const storm = new Storm(site, []);
  const load = new VirtualLoad(site, "first");
  const programs = new CounterWriters(storm.operator);
  let succeeded = 0;
  await world.run(async () => {
    await storm.finish("founding", bootstrap);
    if (plan.faults.includes("lost-disk")) await storm.finish("healing", wipeAndHealOneMember);
    await storm.finish("preparation", (job) => load.prepare(job));
    if (plan.faults.includes(BUCKET_FAULT_NAME)) breakBucket(site);
    succeeded = await runUnderSlowness(storm.operator, { load, programs });
    await storm.calmDown(load);
    load.end();
    if (plan.faults.includes("overload")) await floodAndCheckStability(storm.operator);
    await checkRevisionAndVotersAgree(site);
    await storm.finish("judgement", (job) => load.checkFinalState(job));
    await storm.finish("audit", (job) => programs.checkOutcomes(job));
    await storm.finish("upload", checkLogFollows, { afterMs: UPLOAD_RESUMES_MS_MAX });
    await site.targets.audit();
  });
  return buildSeedReport(world, { seed, plan, answered: succeeded + load.answered });
}

/** Begins a fault of the bucket that lasts until the calm. No write may wait for the bucket. */
function breakBucket({ world, bucket, begun }: VirtualCluster): void {
  const prng = world.prngFor("bucket fault");
  begun.add(BUCKET_FAULT_NAME);
  bucket.faults.add({
    kind: prng.pick(BUCKET_FAULT_KINDS)!,
    delayMsMax: prng.logUniform(100, 12_000),
  });
}

async function bootstrap(job: ProcedureRun): Promise<void> {
  const { members, network, plan } = job.site;
  for (const machine of members) {
    if (plan.faults.includes("slow-dns")) {
      network.lookupsMs.set(machine.address, SLOW_DNS_LOOKUP_MS);
    }
    machine.start();
  }
  for (const machine of members) await job.ready(machine);
  await untilAllMembersConnected(job);
}

async function wipeAndHealOneMember(job: ProcedureRun): Promise<void> {
  const machine = job.take("lose");
  if (machine === undefined) return;
  await wipeAndRestart(job, machine);
  await job.until("its vote", () => !!machine.configuration?.voters.includes(machine.nodeId!));
  await untilAllMembersConnected(job);
  job.operator.inRepair.delete(machine);
  job.site.world.hit("a member heals");
}

/** Waits until each member reaches every other. */
async function untilAllMembersConnected(job: ProcedureRun): Promise<void> {
  for (const machine of job.site.members) {
    const curl = job.operator.curl(machine);
    const status = () => curl.request<ClusterStatusAnswer>("GET", "/cluster/status");
    job.waitsFor = `the links of ${machine.name}`;
    while (!(await status()).nodes.every(({ reachable }) => reachable)) await job.pause(100, 500);
  }
}

/** Slows the cluster down, and checks I87 to I89. Returns the number of successful requests. */
async function runUnderSlowness(
  operator: Operator,
  { load, programs }: { readonly load: VirtualLoad; readonly programs: CounterWriters },
): Promise<number> {
  const { site, site: { world } } = operator;
  const slowness = new SlownessInjector(site);
  const waiters = new WatchAndLockClients(operator, [
    ...slowness.core,
    ...slowness.machinesWith("hung-disk"),
  ]);
  await waiters.start();
  await programs.start(slowness.core);
  let isOver = false;
  world.spawn(async () => {
    const prng = world.prngFor("steps");
    while (!isOver) {
      world.spawn(() => load.act());
      await world.sleep(prng.waitMs(WORKLOAD_STEP_INTERVAL_MS_MEAN));
    }
  });
  const succeeded = await slowDownAndCheckProgress(operator, { slowness, programs });
  await waiters.check();
  await checkHungDiskReports(operator, slowness);
  isOver = true;
  programs.end();
  await slowness.end();
  return succeeded;
}

/**
 * Begins the slowness, and sends rounds of requests until a round passes without a change of leader
 * or term. Returns the number of successful requests in that round.
 */
async function slowDownAndCheckProgress(
  operator: Operator,
  { slowness, programs }: {
    readonly slowness: SlownessInjector;
    readonly programs: CounterWriters;
  },
): Promise<number> {
  const { site, site: { world, store, plan, members } } = operator;
  const { core } = slowness;
  const first = { leader: site.leader!, term: store.term, elections: store.elections };
  const isAmongEquals = core.includes(first.leader) && plan.faults.includes("equal-disks");
  // Each member may lead once, and then step down in favour of one with a faster disk.
  const newTermsMax = members.size;
  let kills = 0;
  slowness.begin();
  for (;;) {
    const { leader, store: { term } } = site;
    if (leader && slowness.machinesWith("bad-link").includes(leader)) {
      leader.kill();
      // The run causes this election, and not the slowness.
      kills++;
    }
    const outcomes = await Promise.all([
      sendRequests(operator, { machines: core, durationMs: REQUEST_ROUND_MS }),
      programs.write(REQUEST_ROUND_MS),
    ]);
    const failures = outcomes.flatMap((each) => each.failures);
    const hasElectedTwice = store.elections > first.elections + kills + 1;
    if (store.term > first.term + kills + newTermsMax || (isAmongEquals && hasElectedTwice)) {
      world.fail("steadyTerms", `The term was ${first.term}\n${site.describe()}`);
    }
    if (site.leader !== leader || store.term !== term) continue;
    if (failures.length > 0) world.fail("slowMajority", [...failures, site.describe()].join("\n"));
    if (term > first.term) world.hit("a slow majority elects a leader");
    if (leader && leader.drive.syncMs > 800) {
      world.hit("a leader keeps its term through syncs of over a second");
    }
    if (
      first.leader.run?.problemEvents.some((event) =>
        "reason" in event && event.reason === "slow_disk"
      )
    ) {
      world.hit("a leader gives way to faster disks");
    }
    return outcomes[0].succeeded + outcomes[1].succeeded;
  }
}

async function checkHungDiskReports(operator: Operator, slowness: SlownessInjector): Promise<void> {
  const { world } = operator.site;
  // A read hangs only if the node has needed one, which it then logs.
  const hungReaders = slowness.machinesWith("hung-reads").filter(({ run }) =>
    run?.problemEvents.some((event) => "what" in event && event.what === "read")
  );
  if (hungReaders.length > 0) await world.sleep(HOST_REPORT_MS_MAX);
  const problems = (await runHealth(operator, slowness.core)).map(({ problem }) => problem);
  const fail = (what: string) => world.fail("hungDisk", [what, ...problems].join("\n"));
  const says = (words: string) => problems.some((problem) => problem.includes(words));
  const stallsOf = (
    { nodeId }: Machine,
  ) => [`of ${nodeId} has not finished`, `${nodeId} has stopped`];
  if (slowness.core.flatMap(stallsOf).some(says)) fail("A node of the core is said to be stalled");
  for (const machine of slowness.machinesWith("hung-disk")) {
    if (!says(stallsOf(machine)[0]!)) fail(`The disk of ${machine.name} is not named`);
    const { status: live } = await operator.probe(machine, "/livez");
    const { status: ready } = await operator.probe(machine, "/readyz");
    if (live !== 200 || ready !== 503) {
      fail(`The probes of ${machine.name} say ${live} and ${ready}`);
    }
    world.hit("a node with a hung disk is named");
  }
  for (const machine of hungReaders) {
    if (!says(stallsOf(machine)[0]!)) fail(`The hung read of ${machine.name} is not named`);
    world.hit("a node with a hung read is named");
  }
}
