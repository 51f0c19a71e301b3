// The procedures that change the members: "Members" and "Lost volumes" in docs/operations.md.
//
// I56: A clone with data exits, and its original keeps its place.
//
// I59: Each procedure ends, which includes the exit of a removed member.
//
// I65: A node whose data directory is emptied exits within five seconds.
//
// A violation:
// 1. The operator deletes the data directory of a running node.
// 2. The node keeps writing to its open files.
// 3. It still runs five seconds later, which breaks I65.
//
// Exceptions:
// - Only the time in which the node's machine has no fault counts towards those five seconds.
// - A clone that cannot reach its original may keep running, as long as it gets no link.

import { checkBareMajorityServes } from "../checks/majority.ts";
import { DATA_DIRECTORY, type Flags, type Machine } from "../site/machine.ts";
import type { PartitionPredicate } from "../world/network.ts";
import type { Procedure, ProcedureRun } from "./operator.ts";
import {
  allowLossOfVote,
  joinFlags,
  killAndWipeNode,
  remove,
  restartIfPeerUrlsOutdated,
  stopAndDisableNode,
  troubleshootUntilVoter,
  wipeAndRestart,
} from "./repair.ts";

const MEMBERS_MAX = 5;

/** The operator procedures that add, remove, replace, move or clone members. */
export const MEMBER_PROCEDURES: readonly Procedure[] = [
  {
    name: "lost-disk",
    what: "a member loses its data, and heals or is replaced at its address",
    share: 0.6,
    async run(job) {
      const machine = job.take("lose");
      if (machine === undefined) return;
      const former = job.prng.chance(0.2) ? killAndCopyDiskToIdleSpare(job, machine) : null;
      await wipeAndRestart(job, machine);
      if (job.site.plan.heals && job.prng.chance(0.2)) {
        await job.pause(10, 2_000);
        await wipeAndRestart(job, machine);
      }
      await troubleshootUntilVoter(job, machine);
      job.site.world.hit(job.site.plan.heals ? "a member heals" : "a member is replaced");
      if (former === null) return;
      job.machines.delete(machine);
      former.isEnabled = true;
      await awaitExitAndRetireMachine(job, former);
      job.site.world.hit("the old directory of a healed member returns in vain");
    },
  },
  {
    name: "deleted-data",
    what: "the data directory of a running member is emptied",
    share: 0.2,
    async run(job) {
      const machine = job.take("lose");
      if (machine === undefined) return;
      if (machine.run?.status) await deleteDataOfRunningNode(job, machine);
      await wipeAndRestart(job, machine);
      await troubleshootUntilVoter(job, machine);
    },
  },
  {
    name: "replace",
    what: "a new machine replaces a member, which runs or is gone",
    share: 0.7,
    async run(job) {
      const old = job.take("lose");
      if (old !== undefined) await replaceMemberWithNewMachine(job, old);
    },
  },
  {
    name: "add",
    what: "a new machine joins",
    share: 0.5,
    async run(job) {
      if (job.site.machines.size >= MEMBERS_MAX) return;
      job.site.members.add(await joinNewMachineAsVoter(job, {}));
      job.site.world.hit("a member is added");
    },
  },
  {
    name: "remove",
    what: "a member is removed",
    share: 0.4,
    async run(job) {
      const { site } = job;
      const machine = site.members.size > 3 || job.prng.chance(0.2)
        ? job.take("remove")
        : undefined;
      if (machine === undefined) return;
      allowVoteLossAndRemovalExit(job, machine);
      await remove(job, machine.nodeId!);
      site.members.delete(machine);
      site.world.hit("a member is removed");
      await awaitExitAndRetireMachine(job, machine);
    },
  },
  {
    name: "move",
    what: "a member starts at a new address, with its new --advertise or only with --listen",
    share: 0.3,
    async run(job) {
      const { site } = job;
      const machine = job.take("restart");
      if (machine === undefined) return;
      await stopAndDisableNode(job, machine);
      const former = machine.address;
      site.network.silent.add(former);
      changeAddress(job, { machine, address: site.newAddress() });
      machine.start();
      await troubleshootUntilVoter(job, machine);
      site.freeAddresses.push(former);
      site.world.hit("a member moves");
    },
  },
  {
    name: "swap",
    what: "two members start at each other's addresses",
    share: 0.25,
    async run(job) {
      const one = job.take("restart");
      const other = job.take("restart");
      if (one === undefined || other === undefined) return;
      await stopAndDisableNode(job, one);
      await stopAndDisableNode(job, other);
      const { address } = one;
      changeAddress(job, { machine: one, address: other.address });
      changeAddress(job, { machine: other, address });
      one.start();
      await job.pause(1, 3_000);
      other.start();
      await Promise.all([troubleshootUntilVoter(job, one), troubleshootUntilVoter(job, other)]);
      job.site.world.hit("two members swap their addresses");
    },
  },
  {
    name: "clone",
    what: "a machine from a member's image runs beside it, with or without its data",
    share: 0.4,
    async run(job) {
      // The member with the largest id dials nobody, so no peer can refuse its clone.
      const byId = [...job.site.members].sort((a, b) => `${a.nodeId}` < `${b.nodeId}` ? -1 : 1);
      const original = job.take("restart", job.prng.chance(0.5) ? byId.slice(-1) : byId);
      if (original === undefined) return;
      const clone = job.site.addMachine();
      clone.flags = original.flags;
      // An empty copy that joins is simply a new member.
      if (clone.flags["join"] === undefined && job.prng.chance(0.6)) {
        await runEmptyClone(job, clone);
      } else await runCloneWithData(job, { original, clone });
      await job.site.untilReleased();
      job.site.retire(clone);
    },
  },
];

/**
 * Lets the planned number of new machines join the cluster's single initial member, one after the
 * other.
 */
export async function joinPlannedMembers(job: ProcedureRun): Promise<void> {
  const { members, plan } = job.site;
  for (let count = 0; count < plan.joiners; count++) {
    members.add(await joinNewMachineAsVoter(job, {}));
  }
}

/** Replaces a member by a new machine. */
export async function replaceMemberWithNewMachine(job: ProcedureRun, old: Machine): Promise<void> {
  allowVoteLossAndRemovalExit(job, old);
  if (job.prng.chance(0.25)) {
    old.isEnabled = false;
    old.cutPower();
  }
  const machine = await joinNewMachineAsVoter(job, { replaces: old.nodeId! });
  job.site.members.delete(old);
  job.site.members.add(machine);
  job.machines.delete(machine);
  job.site.world.hit("a member is replaced");
  await awaitExitAndRetireMachine(job, old);
}

/** Gives a machine another address. Without `--cluster`, its node may get only `--listen`. */
function changeAddress(
  { site, prng }: ProcedureRun,
  { machine, address }: { readonly machine: Machine; readonly address: string },
): void {
  machine.address = address;
  const isAdvertised = Boolean(machine.flags["cluster"]) || prng.chance(0.4);
  machine.flags = { ...machine.flags, advertise: isAdvertised ? machine.url : "" };
  if (!isAdvertised) site.world.hit("a member moves without --advertise");
}

/** Empties the data directory of a running node, and checks that the node exits in time (I65). */
async function deleteDataOfRunningNode(job: ProcedureRun, machine: Machine): Promise<void> {
  const { site: { world } } = job;
  const run = machine.run!;
  const endMs = run.healthyMs + DATA_LOSS_DETECTION_MS_MAX;
  allowLossOfVote(job, machine);
  machine.isEnabled = false;
  machine.expectedErrors = ["LostLogError"];
  // The upload of the log may be the first to notice.
  machine.expectedReports = ["was deleted or replaced while the node ran"];
  machine.drive.empty(DATA_DIRECTORY);
  await job.until("the exit of the node", () => machine.run !== run || run.healthyMs > endMs);
  if (machine.run === run) world.fail("deletedData", `${machine.name} runs on without its data`);
  if (machine.hasFailed) world.hit("a node notices that its data was deleted");
  machine.expectedErrors = machine.expectedReports = [];
}

/** The time in which a healthy node must notice that its directory is empty. */
const DATA_LOSS_DETECTION_MS_MAX = 5_000;

/**
 * Kills a member, and copies its data directory to a new machine that stays off for now. Returns
 * the new machine.
 */
function killAndCopyDiskToIdleSpare({ site }: ProcedureRun, machine: Machine): Machine {
  const former = site.addMachine();
  machine.kill();
  former.mount(machine.copyVolume());
  former.flags = machine.flags;
  former.expectedErrors = ["NotAMemberError"];
  return former;
}

/** Starts a new machine with `--join`, and waits until it votes. */
async function joinNewMachineAsVoter(job: ProcedureRun, flags: Flags): Promise<Machine> {
  const { site } = job;
  const machine = site.addMachine();
  job.machines.set(machine, "restart");
  killAndWipeNode(job, machine);
  machine.flags = { ...joinFlags(job, machine), ...flags };
  machine.start();
  await troubleshootUntilVoter(job, machine);
  return machine;
}

function allowVoteLossAndRemovalExit(job: ProcedureRun, machine: Machine): void {
  allowLossOfVote(job, machine);
  machine.expectedErrors = ["NotAMemberError"];
}

/**
 * Removes the machine of a former member. First it starts the node and waits for its exit. It
 * skips that for half of the machines whose service is disabled.
 */
async function awaitExitAndRetireMachine(job: ProcedureRun, machine: Machine): Promise<void> {
  const { site } = job;
  await site.untilReleased();
  if (machine.isEnabled || job.prng.chance(0.5)) {
    machine.start();
    while (!await site.world.until(() => machine.hasFailed, REMOVED_NODE_RECHECK_MS)) {
      job.waitsFor = `the exit of ${machine.name}`;
      await restartIfPeerUrlsOutdated(job, machine);
    }
    site.world.hit("a removed node exits");
    await site.untilReleased();
  }
  site.retire(machine);
}

const REMOVED_NODE_RECHECK_MS = 3_000;

/** Runs an empty clone for a while. Procedures and faults may restart its original meanwhile. */
async function runEmptyClone(job: ProcedureRun, clone: Machine): Promise<void> {
  const { site } = job;
  clone.wipe(site.store.revision);
  clone.hasOldSettings = true;
  clone.start();
  await job.pause(4_000, 15_000);
  await job.until(
    `the reason for which ${clone.name} waits`,
    () => !!clone.run?.waitsFor || !!clone.run?.node || clone.hasFailed,
  );
  if (clone.run?.waitsFor) site.world.hit("an empty clone waits");
  if (clone.isStray) await checkBareMajorityServes(job.operator, job.prng);
}

/**
 * Checks that a clone does no harm while the other members hear its original. Any other clone
 * breaks Raft's assumptions, and belongs to `breaches.ts`.
 */
async function runCloneWithData(
  job: ProcedureRun,
  { original, clone }: { readonly original: Machine; readonly clone: Machine },
): Promise<void> {
  const { site } = job;
  await site.hold(async () => {
    site.startEnabled();
    const others = [...site.members].filter((each) => each !== original && each.isEnabled);
    const hasLink = (from: Machine, to: Machine) => from.run?.peers.has(to.nodeId!) === true;
    const isLinked = () =>
      original.run?.isStopping === false &&
      others.every((other) => hasLink(other, original) && hasLink(original, other));
    await site.world.until(() => !site.network.mayBeStalled);
    if (!await site.world.until(isLinked, CLONE_CHECK_WAIT_MS_MAX)) return;
    // No other member could tell the copy of a single node from its original.
    if (others.length === 0 || original.configuration!.members.length === 1) return;
    clone.mount(original.copyVolume());
    clone.expectedErrors = ["RunsTwiceError"];
    // A hidden clone cannot reach its original. No clone is hidden during a removal: the removed
    // member hears neither, and would form a majority with the clone.
    const isHidden = job.prng.chance(0.6) && !isAnyRemovalInProgress(job);
    const firewall: PartitionPredicate = (from, to) =>
      from === clone.address && to === original.address;
    if (isHidden) site.network.cuts.add(firewall);
    clone.start();
    if (await site.world.until(() => clone.hasFailed, CLONE_CHECK_WAIT_MS_MAX)) {
      site.world.hit("a clone with data exits");
    } else if (!isHidden || clone.run!.peers.size > 0) {
      site.world.fail("place", `${clone.name} runs on beside its original:\n${site.describe()}`);
    }
    site.network.cuts.delete(firewall);
    site.retire(clone);
  });
}

function isAnyRemovalInProgress({ operator }: ProcedureRun): boolean {
  return [...operator.jobs].some(({ machines }) => [...machines.values()].includes("remove"));
}

const CLONE_CHECK_WAIT_MS_MAX = 5_000;
