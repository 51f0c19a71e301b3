// The procedures that change the members: "Members" and "Lost volumes" in docs/operations.md.

import { isVoter } from "@raftkv/core/raft";
import { Failure } from "../clients/store_client.ts";
import { DATA, type Flags, type Machine } from "../site/machine.ts";
import type { Cut } from "../world/network.ts";
import type { Job, Procedure } from "./operator.ts";

const MEMBERS_MAX = 5;

/** The procedures. */
export const MEMBER_PROCEDURES: readonly Procedure[] = [
  {
    name: "lost-disk",
    what: "a member loses its data, and heals or is replaced at its address",
    share: 0.6,
    async run(job) {
      const machine = job.take("lose");
      if (machine === undefined) return;
      const former = job.dice.chance(0.2) ? keepDisk(job, machine) : null;
      await startEmpty(job, machine);
      if (job.site.plan.heals && job.dice.chance(0.2)) {
        await job.pause(10, 2_000);
        await startEmpty(job, machine);
      }
      await untilVoter(job, machine);
      job.site.world.hit(job.site.plan.heals ? "a member heals" : "a member is replaced");
      if (former === null) return;
      job.machines.delete(machine);
      former.isEnabled = true;
      await retireAfterExit(job, former);
      if (former.hasFailed) {
        job.site.world.hit("the old directory of a healed member returns in vain");
      }
    },
  },
  {
    name: "deleted-data",
    what: "the data directory of a running member is emptied",
    share: 0.2,
    async run(job) {
      const machine = job.take("lose");
      if (machine === undefined) return;
      if (machine.run?.status) await deleteUnderNode(job, machine);
      await startEmpty(job, machine);
      await untilVoter(job, machine);
    },
  },
  {
    name: "replace",
    what: "a new machine replaces a member, which runs or is gone",
    share: 0.7,
    async run(job) {
      const old = job.take("lose");
      if (old === undefined) return;
      dismiss(job, old);
      if (job.dice.chance(0.25)) {
        old.isEnabled = false;
        old.cutPower();
      }
      const machine = await join(job, { replaces: old.nodeId! });
      job.site.members.delete(old);
      job.site.members.add(machine);
      job.machines.delete(machine);
      job.site.world.hit("a member is replaced");
      await retireAfterExit(job, old);
    },
  },
  {
    name: "add",
    what: "a new machine joins",
    share: 0.5,
    async run(job) {
      if (job.site.machines.size >= MEMBERS_MAX) return;
      job.site.members.add(await join(job, {}));
      job.site.world.hit("a member is added");
    },
  },
  {
    name: "remove",
    what: "a member is removed",
    share: 0.4,
    async run(job) {
      const { site, operator } = job;
      const machine = site.members.size > 3 || job.dice.chance(0.2)
        ? job.take("remove")
        : undefined;
      if (machine === undefined) return;
      const id = machine.nodeId!;
      dismiss(job, machine);
      await job.retry(`the removal of ${id}`, async () => {
        const result = await operator.command(async (kv) =>
          await kv.changeMembers({ remove: [id], expectedIndex: (await kv.members()).index })
        );
        return isVoter(site.store.configurations.committed, id) && result instanceof Failure
          ? result
          : null;
      });
      site.members.delete(machine);
      site.world.hit("a member is removed");
      await retireAfterExit(job, machine);
    },
  },
  {
    name: "move",
    what: "a member starts at a new address, with its new --advertise",
    share: 0.3,
    async run(job) {
      const { site, operator } = job;
      // Members that move at once need a corrected list.
      const isAlone = [...operator.jobs].every((other) =>
        other === job || !other.name.startsWith("move ")
      );
      const machine = isAlone ? job.take("restart") : undefined;
      if (machine === undefined) return;
      await shutDown(job, machine);
      site.network.silent.add(machine.address);
      machine.address = site.newAddress();
      machine.flags = { ...machine.flags, advertise: machine.url };
      machine.start();
      await job.until(`the new URL of ${machine.name}`, () => {
        correctUrls(job, machine);
        return site.store.configurations.committed.members.some(({ url }) => url === machine.url);
      });
      site.world.hit("a member moves");
    },
  },
  {
    name: "clone",
    what: "a machine from a member's image runs beside it, with or without its data",
    share: 0.4,
    async run(job) {
      const original = job.take("restart");
      if (original === undefined) return;
      // A copy that joins is simply a new member, and one that lists no other member a new cluster.
      const list = original.flags["cluster"] ?? "";
      const others = [...job.site.members].filter((each) => each !== original);
      if (!others.some(({ url }) => list.includes(url))) return;
      const clone = job.site.addMachine();
      clone.flags = original.flags;
      if (job.site.plan.heals && job.dice.chance(0.7)) {
        await runEmptyClone(job, clone);
      } else await runCloneWithData(job, { original, clone });
      await job.site.turn();
      job.site.retire(clone);
    },
  },
];

/** Stops a node and disables its service. */
export async function shutDown(job: Job, machine: Machine): Promise<void> {
  machine.isEnabled = false;
  job.waitsFor = `the stop of ${machine.name}`;
  await machine.stop();
  await job.site.turn();
}

/** Lets a member lose its data, and starts it again as the manual says. */
export async function startEmpty(job: Job, machine: Machine, flags: Flags = {}): Promise<void> {
  const { site } = job;
  const { nodeId } = machine;
  site.store.dismissed.add(nodeId);
  machine.wipe(site.store.revision);
  await job.pause(10, 3_000);
  if (!site.plan.heals) {
    const isListed = machine.flags["cluster"] !== undefined && knowsMember(job, machine);
    if (isListed && job.dice.chance(0.4)) {
      await startByMistake(job, machine);
    }
    machine.flags = { ...joinFlags(job, machine), replaces: nodeId! };
  }
  machine.flags = { ...machine.flags, ...flags };
  correctUrls(job, machine);
  machine.start();
}

/** Empties the data directory of a running node, and waits for its end. */
async function deleteUnderNode(job: Job, machine: Machine): Promise<void> {
  const { site: { world, store } } = job;
  const run = machine.run!;
  const endMs = run.healthyMs + NOTICE_MS_MAX;
  store.dismissed.add(machine.nodeId);
  machine.isEnabled = false;
  machine.expectedErrors = ["LostLogError"];
  machine.drive.empty(DATA);
  await job.until("the exit of the node", () => machine.run !== run || run.healthyMs > endMs);
  if (machine.run === run) world.fail("deletedData", `${machine.name} runs on without its data`);
  if (machine.hasFailed) world.hit("a node notices that its data was deleted");
  machine.expectedErrors = [];
}

/** The time in which a healthy node must notice that. */
const NOTICE_MS_MAX = 5_000;

/** Puts the disk of a member into a machine that stays off for now. */
function keepDisk({ site }: Job, machine: Machine): Machine {
  const former = site.addMachine();
  machine.kill();
  machine.drive.copyTo(former.drive, DATA);
  former.flags = machine.flags;
  former.nodeId = machine.nodeId;
  former.configuration = machine.configuration;
  former.expectedErrors = ["NotAMemberError"];
  return former;
}

/** Without healing, a service manager that starts the empty member must do no harm. */
async function startByMistake(job: Job, machine: Machine): Promise<void> {
  machine.expectedErrors = ["NotAMemberError", "ConfigError"];
  machine.isStray = true;
  machine.start();
  await job.pause(100, 4_000);
  machine.wipe(job.site.store.revision);
  machine.expectedErrors = [];
}

/** Waits until a node is a voter, or has a reason to stay a learner. */
export async function untilVoter(
  job: Job,
  machine: Machine,
  hasReason = () => false,
): Promise<void> {
  const { configurations, dismissed } = job.site.store;
  await job.until(`the vote of ${machine.name}`, () => {
    correctUrls(job, machine);
    const { nodeId } = machine;
    return hasReason() || (!dismissed.has(nodeId) && configurations.isSettledVoter(nodeId));
  });
}

/** Returns the settings with which a machine joins through the other members. */
export function joinFlags({ site, dice }: Job, machine: Machine): Flags {
  const urls = dice.shuffled(site.members).filter((each) => each !== machine).map(({ url }) => url);
  return { join: urls.join() };
}

/** Gives a node `--join` with present URLs once no other member is at any URL that it knows. */
function correctUrls(job: Job, machine: Machine): void {
  const { site } = job;
  if (site.isHeld || knowsMember(job, machine)) return;
  // The list may stay the same: no other member is left, or only one that is about to be removed.
  const joined = machine.flags["join"] ?? "";
  if ([...site.members].every((each) => each === machine || joined.includes(each.url))) return;
  const { id: _id, cluster: _cluster, ...kept } = machine.flags;
  machine.flags = { ...kept, ...joinFlags(job, machine) };
  machine.kill();
  machine.start();
}

function knowsMember({ site }: Job, machine: Machine): boolean {
  const { id: name, cluster = "", join } = machine.flags;
  // A node does not call the URL that it has for itself, where its successor may be.
  const listed = cluster.split(",").filter((entry) => !entry.startsWith(`${name}=`));
  const logged = machine.configuration?.members.filter(({ id }) => id !== machine.nodeId);
  const known = `${listed},${join},${logged?.map(({ url }) => url)}`;
  const hasData = ({ nodeId }: Machine) => nodeId !== null && !site.store.dismissed.has(nodeId);
  return [...site.members].some((member) =>
    member !== machine && hasData(member) && known.includes(member.url)
  );
}

/** Starts a new machine with `--join`, and waits until it votes. */
async function join(job: Job, flags: Flags): Promise<Machine> {
  const { site } = job;
  const machine = site.addMachine();
  job.machines.set(machine, "restart");
  machine.wipe(site.store.revision);
  machine.flags = { ...joinFlags(job, machine), ...flags };
  machine.start();
  await untilVoter(job, machine);
  return machine;
}

function dismiss({ site }: Job, machine: Machine): void {
  site.store.dismissed.add(machine.nodeId);
  machine.expectedErrors = ["NotAMemberError"];
}

/** Checks that a former member exits, also if it is started again, and takes its machine away. */
async function retireAfterExit(job: Job, machine: Machine): Promise<void> {
  if (machine.isEnabled || job.dice.chance(0.5)) {
    machine.start();
    await job.until(
      `the exit of ${machine.name}`,
      () => machine.hasFailed || !knowsMember(job, machine),
    );
    if (machine.hasFailed) job.site.world.hit("a removed node exits");
  }
  job.site.retire(machine);
}

/** The clone stays for a while, in which others may restart the original or faults may hit it. */
async function runEmptyClone(job: Job, clone: Machine): Promise<void> {
  const { site } = job;
  clone.wipe(site.store.revision);
  clone.start();
  await job.pause(4_000, 15_000);
  await job.until(`the reason for which ${clone.name} waits`, () => !!clone.run?.waitsFor);
  site.world.hit("an empty clone waits");
}

/** Two processes with the same votes are safe only while the others hear the first: no fault overlaps. */
async function runCloneWithData(
  job: Job,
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
    if (!await site.world.until(isLinked, CLONE_MS_MAX)) return;
    original.drive.copyTo(clone.drive, DATA);
    clone.expectedErrors = ["RunsTwiceError"];
    // A clone that cannot ask its original exits too, or at least gets no link.
    // A member that is being removed hears neither, and would make a majority with a hidden clone.
    const isHidden = job.dice.chance(0.6) && !isRemoving(job);
    const firewall: Cut = (from, to) => from === clone.address && to === original.address;
    if (isHidden) site.network.cuts.add(firewall);
    clone.start();
    if (await site.world.until(() => clone.hasFailed, CLONE_MS_MAX)) {
      site.world.hit("a clone with data exits");
    } else if (!isHidden || clone.run!.peers.size > 0) {
      site.world.fail("place", `${clone.name} runs on beside its original:\n${site.describe()}`);
    }
    site.network.cuts.delete(firewall);
    site.retire(clone);
  });
}

function isRemoving({ operator }: Job): boolean {
  return [...operator.jobs].some(({ machines }) => [...machines.values()].includes("remove"));
}

const CLONE_MS_MAX = 5_000;
