// Follows "A host that is too small" in docs/sizing.md. It ends a run, since it leaves a store that
// is larger than the other procedures expect.
//
// I54: A default quota below the store's size stops no write. A critical finding reports the small
// hosts.
//
// A violation:
// 1. A store holds 9 MB, and no quota is set.
// 2. A member restarts with so little memory that its default quota is 8 MiB.
// 3. The store refuses a small write with `quota_exceeded`.

import { findingsOf } from "@raftkv/core/api/findings";
import { Failure, noResponseFailure } from "../clients/store_client.ts";
import type { Machine } from "../site/machine.ts";
import { stopAndDisableNode } from "./repair.ts";
import type { Procedure, ProcedureRun } from "./operator.ts";

/** A machine with this much memory gives its node the smallest default quota, 8 MiB. */
const SMALL_MEMORY_BYTES = 256 * 2 ** 20;
/** A filler value. Nine of them exceed the smallest default quota. */
const FILLER_VALUE = "x".repeat(1_000_000);

/** The procedure that moves all members to hosts with less memory. */
export const SMALLER_HOSTS_PROCEDURE: Procedure = {
  name: "smaller-hosts",
  what: "at the end, all members restart with too little memory for their store",
  share: 0.03,
  async run(job) {
    const { site, operator } = job;
    const { "quota-bytes": _explicit, ...flags } = site.flags;
    site.flags = flags;
    for (const member of site.members) await restartMemberAndAwaitReady(job, member);
    for (let count = 0; count < 9; count++) {
      // The larger quotas count once the leader has recorded them.
      await job.retry(
        "a large write",
        () => operator.command((kv) => kv.put(`big/${count}`, FILLER_VALUE)),
      );
    }
    for (const member of job.prng.shuffled(site.members)) {
      member.memoryBytes = SMALL_MEMORY_BYTES;
      await restartMemberAndAwaitReady(job, member);
      await checkQuotaAllowsWrite(job, member);
    }
    await job.retry(
      "the finding about the small hosts",
      () =>
        operator.command(async (kv) =>
          findingsOf(await kv.status()).some(({ kind, level }) =>
            kind === "quota" && level === "critical"
          ) ||
          noResponseFailure("No finding names a host")
        ),
    );
    await checkQuotaAllowsWrite(job, job.prng.pick([...site.members])!);
    site.world.hit("a store outgrows the memory of its hosts, and takes writes");
  },
};

async function restartMemberAndAwaitReady(job: ProcedureRun, member: Machine): Promise<void> {
  if (job.prng.chance(0.5)) await stopAndDisableNode(job, member);
  else member.cutPower();
  member.start();
  await job.ready(member);
}

async function checkQuotaAllowsWrite(job: ProcedureRun, member: Machine): Promise<void> {
  await job.pause(10, 3_000);
  await job.retry("a small write", async () => {
    const result = await job.operator.command((kv) => kv.put(`small/${member.name}`, 1));
    if (result instanceof Failure && result.code === "quota_exceeded") {
      job.site.world.fail("quota", `The default quota of ${member.name} stops the writes`);
    }
    return result;
  });
}
