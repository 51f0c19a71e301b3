// A learner loses its disk, and a new node replaces it with `--replaces`. The successor must be a
// learner too, and the former member must be gone (I56).

import type { MemberJson } from "@raftkv/core/api";
import type { Machine } from "../site/machine.ts";
import type { Procedure, ProcedureRun } from "./operator.ts";
import { allowLossOfVote, joinFlags, killAndWipeNode, remove } from "./repair.ts";

/** The procedure that replaces a learner. */
export const REPLACE_LEARNER_PROCEDURE: Procedure = {
  name: "lost-learner",
  what: "at the end, a learner is added, loses its data, and is replaced",
  share: 0.12,
  async run(job) {
    const { site, operator, prng } = job;
    const machine = site.addMachine();
    await job.retry("the addition of a learner", () =>
      operator.command(async (kv) => {
        const { members, index } = await kv.members();
        const remove = members.filter(({ url }) => url === machine.url).map(({ id }) => id);
        const add = [{ url: machine.url, voter: false }];
        await kv.changeMembers({ add, remove, expectedIndex: index });
      }));
    const former = await joinAndAwaitIncarnation(job, machine, {});
    killAndWipeNode(job, machine);
    if (prng.chance(0.5)) machine.address = site.newAddress();
    const successor = await joinAndAwaitIncarnation(job, machine, { replaces: former.id });
    const { members } = await job.members();
    if (successor.role !== "learner" || members.some(({ id }) => id === former.id)) {
      site.world.fail("place", `The successor of the learner ${former.id} lacks its role`);
    }
    allowLossOfVote(job, machine);
    site.retire(machine);
    await remove(job, successor.id);
    site.world.hit("a learner is replaced");
  },
};

/**
 * Starts a machine with `--join`, and returns its entry in the member list once the cluster has
 * recorded the id of its data directory.
 */
async function joinAndAwaitIncarnation(
  job: ProcedureRun,
  machine: Machine,
  flags: { readonly replaces?: string },
): Promise<MemberJson> {
  machine.flags = { ...joinFlags(job, machine), ...flags };
  machine.start();
  await job.ready(machine);
  for (;; await job.pause(100, 600)) {
    const member = (await job.members()).members.find(({ id }) => id === machine.nodeId);
    if (member?.incarnation !== undefined) return member;
  }
}
