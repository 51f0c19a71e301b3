// The operator's mistakes that affect one member. A majority keeps its data, so every invariant
// holds. The "founder" is the node that bootstrapped the cluster alone, before the others joined.
//
// I56: A member whose volume returns does not exit while it is still a voter.
//
// I68: A founder that has lost its data bootstraps no new store beside peers that serve. It heals with
// `--heal on`, and exits otherwise. A member that was restored alone does not exit.
//
// A violation:
// 1. The first node of a grown cluster loses its disk, while the others serve.
// 2. It starts with `--heal on` and its old settings, which name no other member.
// 3. It bootstraps a new store before its peers have dialled it, which breaks I68.
//
// Exceptions:
// - A member that was restored alone may exit once another node has joined its store and replaced
//   it.
// - Healing is checked only without faults. A founder that its peers cannot reach may bootstrap a
//   store, and must exit later (`../checks/strays.ts`).

import { checkBareMajorityServes } from "../checks/majority.ts";
import { doAllServeLinearizableRead, TIME_TO_SERVE_MS_MAX } from "../checks/serving.ts";
import {
  checkHealthReportsTwoStores,
  checkNewClientUsesOneStore,
  checkWipedFirstMemberExits,
} from "../checks/strays.ts";
import type { DataDirectoryCopy, Machine } from "../site/machine.ts";
import type { PartitionPredicate } from "../world/network.ts";
import { downloadAndCheckBackup } from "./maintenance.ts";
import type { Procedure, ProcedureRun } from "./operator.ts";
import {
  isVoterIn,
  killAndWipeNode,
  restartIfPeerUrlsOutdated,
  stopAndDisableNode,
  troubleshootUntilVoter,
} from "./repair.ts";
import { maybeRestoreOnMachine } from "./restore.ts";

/** The operator's mistakes that affect only one member, such as starting it without its volume. */
export const SINGLE_MEMBER_MISTAKES: readonly Procedure[] = [
  {
    name: "forgotten-volume",
    what: "a member starts without its volume, which returns later",
    share: 0.3,
    async run(job) {
      const machine = job.take("lose");
      if (machine === undefined) return;
      await stopAndDisableNode(job, machine);
      const volume = machine.copyVolume();
      wipeAndStartWithOldSettings(job, machine);
      await pauseAndCheckMajorityIfStray(job, machine);
      await remountVolume(job, { machine, volume });
      job.site.world.hit("a forgotten volume returns");
    },
  },
  {
    name: "lone-restore",
    what: "one member restores a backup, while the others serve",
    share: 0.3,
    async run(job) {
      const { site, prng } = job;
      const backup = await downloadAndCheckBackup(job);
      await site.untilReleased();
      const machine = job.take("lose");
      if (machine === undefined) return;
      await stopAndDisableNode(job, machine);
      const id = machine.nodeId!.split(".")[0]!;
      if (prng.chance(0.6)) machine.flags = { id, cluster: `${id}=${machine.url}` };
      // Any value of `--restore` but its own would make the node give up the directory.
      if ("restore" in site.flags) machine.flags = { ...machine.flags, restore: "" };
      killAndWipeNode(job, machine);
      const isRestored = await maybeRestoreOnMachine(machine, backup);
      machine.hasOldSettings = !isRestored && !site.plan.heals;
      machine.start();
      await pauseAndCheckMajorityIfStray(job, machine);
      // A node that has joined the restored store may have replaced it.
      const isListed = machine.configuration?.voters.includes(machine.nodeId!) ?? true;
      if (isRestored && machine.hasFailed && isListed) {
        site.world.fail("founder", `${machine.name} was restored, and has exited`);
      }
      await troubleshootUntilVoter(job, machine);
      if (isRestored) site.world.hit("a member that was restored alone joins again");
    },
  },
  {
    name: "lost-founder",
    what: "the first node of a grown cluster starts empty, with settings that name no other",
    share: 0.8,
    async run(job) {
      const { site, prng } = job;
      const founders = [...site.members].filter(({ url, flags }) =>
        url === site.store.soleFounderUrl && flags["cluster"] === `n1=${url}`
      );
      const founder = job.take("lose", founders);
      if (founder === undefined) return;
      if (prng.chance(0.4)) await wipeFounderAmongItsPeers(job, founder);
      else await wipeFounderBehindFirewall(job, founder);
      await troubleshootUntilVoter(job, founder);
    },
  },
];

function wipeAndStartWithOldSettings(job: ProcedureRun, machine: Machine): void {
  killAndWipeNode(job, machine);
  machine.hasOldSettings = !job.site.plan.heals;
  machine.start();
}

/**
 * Lets a wrongly started node run for a while. If it runs as a separate store, this checks that a
 * majority of the real store still serves.
 */
async function pauseAndCheckMajorityIfStray(job: ProcedureRun, machine: Machine): Promise<void> {
  await job.pause(300, 8_000);
  if (machine.isStray && machine.run !== null) {
    await checkBareMajorityServes(job.operator, job.prng);
  }
  await job.site.untilReleased();
}

/**
 * Restarts a member on its old volume. It must be a voter again, unless the empty node that ran
 * meanwhile has replaced it. In that case it must exit, and the operator makes the host a voter
 * anew.
 */
export async function remountVolume(
  job: ProcedureRun,
  { machine, volume }: { readonly machine: Machine; readonly volume: DataDirectoryCopy },
): Promise<void> {
  killAndWipeNode(job, machine);
  machine.mount(volume);
  machine.expectedErrors = ["NotAMemberError"];
  machine.start();
  for (;;) {
    await job.pause(500, 2_000);
    const { hasFailed } = machine;
    const list = await job.members();
    const atUrl = list.members.filter(({ url }) => url === machine.url);
    const successor = atUrl.find(({ id }) => id !== volume.nodeId);
    if (!isVoterIn(list, machine)) {
      if (hasFailed) return await troubleshootUntilVoter(job, machine);
      await restartIfPeerUrlsOutdated(job, machine);
    } else if (hasFailed) {
      job.site.world.fail("place", `${machine.name} is a voter, and has exited`);
    } else if (successor === undefined) break;
    else {
      // `health` advises to remove a learner that the leader does not reach.
      const change = { remove: [successor.id], expectedIndex: list.index };
      await job.operator.command((kv) => kv.changeMembers(change));
    }
    job.waitsFor = `the vote or the exit of ${machine.name}`;
  }
  machine.expectedErrors = [];
  job.site.store.dismissed.delete(volume.nodeId);
  job.operator.inRepair.delete(machine);
}

/**
 * Restarts the node that bootstrapped the cluster on an empty directory, while there are no faults.
 * If its peers serve, it must heal or exit, and not bootstrap a second store.
 */
async function wipeFounderAmongItsPeers(job: ProcedureRun, founder: Machine): Promise<void> {
  const { site, operator } = job;
  const { world } = site;
  await site.holdRunning(async () => {
    await world.until(() => !site.network.mayBeStalled);
    const havePeersServed = await doAllServeLinearizableRead(operator, operator.trusted);
    wipeAndStartWithOldSettings(job, founder);
    await world.until(() => founder.nodeId !== null || founder.hasFailed, TIME_TO_SERVE_MS_MAX);
    if (founder.nodeId === null && founder.hasFailed && !site.plan.heals) {
      return world.hit("an emptied founder hears its peers, and exits");
    }
    if (!havePeersServed || founder.nodeId === null) return;
    if (!founder.isStray) return world.hit("an emptied founder heals");
    world.fail("founder", `${founder.name} founds a store beside its peers:\n${site.describe()}`);
  });
}

/**
 * Restarts the node that bootstrapped the cluster on an empty directory, behind a firewall. Its
 * peers can reach it only after it has had time to bootstrap a second store.
 */
async function wipeFounderBehindFirewall(job: ProcedureRun, founder: Machine): Promise<void> {
  const { site, operator, prng } = job;
  const others = [...site.machines].filter((each) => each !== founder).map(({ address }) =>
    address
  );
  const firewall: PartitionPredicate = (from, to) =>
    to === founder.address && others.includes(from);
  site.network.cuts.add(firewall);
  wipeAndStartWithOldSettings(job, founder);
  await site.world.until(() => founder.nodeId !== null, TIME_TO_SERVE_MS_MAX);
  await job.pause(100, 3_000);
  await site.holdRunning(async () => {
    site.network.cuts.add(firewall);
    if (!founder.isStray) return;
    await checkHealthReportsTwoStores(operator, [...operator.trusted, founder]);
    await checkNewClientUsesOneStore(operator, [...operator.trusted, founder]);
    site.network.cuts.delete(firewall);
    if (prng.chance(0.5)) {
      await checkWipedFirstMemberExits(operator, { stray: founder, majority: operator.trusted });
    }
  });
  site.network.cuts.delete(firewall);
  if (prng.chance(0.5)) await checkBareMajorityServes(operator, prng);
}
