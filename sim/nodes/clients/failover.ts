// I78: A client fails over to the members that it could have discovered, whatever kind of call it
// makes.
//
// `../run.ts` checks this with the specialists: programs that each make only one kind of call. They
// run through a period of faults (the storm), and then lose the nodes that they first connected to.
//
// A program could have discovered a member if, for `MEMBER_DISCOVERY_MS` without a fault, the
// program made progress while that member was in the cluster. The program must make progress as
// long as one such member, or one of its endpoints, is in the serving majority.
//
// A violation:
// 1. A program only watches, and has node A as its only endpoint.
// 2. Its client never asks for the member list.
// 3. A is killed, and the watch stops although B and C serve.
//
// Exceptions:
// - The programs are not checked if no initial member's URL still belongs to a member after the
//   storm. They may have had no time without faults in which to discover the others.
// - A cluster of fewer than three members keeps all its nodes, since the rest would not be a
//   majority.

import { replaceMemberWithNewMachine } from "../operator/members.ts";
import type { OptionalRunFeature } from "../plan.ts";
import type { Storm } from "../storm.ts";
import { MEMBER_DISCOVERY_MS, OneCallKindClients } from "../workloads/specialists.ts";
import type { VirtualLoad } from "./load.ts";
import { failUnlessExpected, type VirtualUser } from "./virtual_user.ts";

/**
 * The two optional features of a run that test failover: clients lose their first node, or all
 * members are replaced one by one.
 */
export const FAILOVER_FEATURES: readonly OptionalRunFeature[] = [
  {
    name: "failover",
    what: "programs with one kind of call live through the storm, and then lose their first node",
    share: 0.12,
  },
  {
    name: "turnover",
    what: "such programs go on while all members are replaced one by one",
    share: 0.04,
  },
];

/**
 * Starts client programs that each make only one kind of call. Returns the check of their failover,
 * which the caller must run after the fault phase.
 */
export async function startOneCallKindClients(
  storm: Storm,
  load: VirtualLoad,
): Promise<() => Promise<void>> {
  const { site } = storm.operator;
  const { world, plan, members } = site;
  const prng = world.prngFor("specialists");
  const founders = prng.shuffled(members);
  const urls = founders.map(({ url }) => url);
  const specialists = new OneCallKindClients<VirtualUser>(
    () =>
      load.createUser({ endpoints: prng.chance(0.8) ? urls.slice(0, 1) : urls, discover: true }),
    (error) => failUnlessExpected(site, error, { who: "a specialist", rule: "failover" }),
  );
  const probe = () =>
    storm.finish("probe", (job) => load.asRoot(job, "failover", (root) => specialists.probe(root)));
  await probe();
  return async () => {
    const isKnown = [...members].some(({ url }) => urls.includes(url));
    for (const [call, user] of specialists.users) {
      if (!isKnown) user.kill();
      if (!user.program.process.isAlive) specialists.users.delete(call);
    }
    await probe();
    const isTurnover = plan.faults.includes("turnover");
    const foundersFirst = [...new Set([...founders, ...members])].filter((each) =>
      members.has(each)
    );
    for (const old of members.size < 3 ? [] : foundersFirst.slice(0, isTurnover ? Infinity : 1)) {
      await world.sleep(MEMBER_DISCOVERY_MS);
      if (isTurnover) {
        await storm.finish("turnover", (job) => replaceMemberWithNewMachine(job, old));
      } else if (prng.chance(0.5)) old.kill();
      else old.cutPower();
      await probe();
      if (specialists.users.size > 0) {
        world.hit("a program with one kind of call outlives its node");
      }
    }
    for (const user of specialists.users.values()) user.kill();
    site.calm();
  };
}
