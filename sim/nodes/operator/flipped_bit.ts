// Flips a bit of a stored value in the memory of a member, and follows "A replica that differs" in
// the manual. It needs a calm store, because that member may serve the wrong value until the
// difference is found.
//
// I74: `health` reports different contents. The member exits once a majority outvotes it, and not
// before. It exits again after a restart. The other hosts keep a backup from before the difference.
//
// A violation:
// 1. A bit flips in the memory of A while C is down.
// 2. A and B compare their hashes, and differ.
// 3. A exits, although no majority has shown which of the two is wrong.
//
// Exceptions:
// - After `slow-cpu`, the operator first requests a comparison. A slow hash delays the next one by
//   up to an hour.

import { keyFromText, type KvReader } from "@raftkv/core/kv";
import { BACKUP_ROTATION_MS } from "../checks/backups.ts";
import type { Machine } from "../site/machine.ts";
import { runHealth } from "./health.ts";
import type { Procedure, ProcedureRun } from "./operator.ts";
import { stopAndDisableNode, troubleshootUntilVoter, wipeAndRestart } from "./repair.ts";

/**
 * The time within which the members of a small store must detect that their contents differ. It
 * allows for one pause between two comparisons, and an election.
 */
const DIVERGENCE_DETECTION_MS_MAX = 9_000;

const KEY = "balance";

/** The procedure that flips a bit in a member's memory. */
export const MEMORY_BIT_FLIP_PROCEDURE: Procedure = {
  name: "flipped-bit",
  what: "at the end, a bit of a stored value flips in the memory of a member",
  share: 0.12,
  pausesMs: 2 * BACKUP_ROTATION_MS + DIVERGENCE_DETECTION_MS_MAX + DIVERGENCE_DETECTION_MS_MAX / 3,
  async run(job) {
    const { site, operator, prng } = job;
    await job.retry("a write", () => operator.command((kv) => kv.put(KEY, 100)));
    for (const member of site.members) await job.ready(member);
    const victim = job.take("lose");
    if (victim === undefined) return;
    // The pause after a comparison grows with the time that it took. One at full speed restores the
    // shortest pause.
    if (site.begun.has("slow-cpu")) {
      await victim.run!.node!.api.admin.compareContents({ timeoutMs: DIVERGENCE_DETECTION_MS_MAX });
    }
    const others = prng.shuffled(site.members).filter((member) => member !== victim);
    if (site.plan.hasBackups) await site.world.sleep(BACKUP_ROTATION_MS);
    const backups = others.map(({ backups }) => backups.goodOf(site.storeName));
    // Without these members, the victim belongs to a bare majority, which cannot outvote it.
    const absent = prng.chance(0.4) ? others.slice(Math.floor(site.members.size / 2)) : [];
    for (const member of absent) await stopAndDisableNode(job, member);

    site.begun.add("flipped-bit");
    victim.expectedErrors = ["StateDivergedError", "NotAMemberError"];
    await flipBit(victim);
    if (absent.length > 0) {
      await site.world.sleep(DIVERGENCE_DETECTION_MS_MAX);
      if (victim.hasFailed) {
        failDivergenceCheck(job, `${victim.name} stops without a majority against it`);
      }
      await checkHealthDivergenceFinding(job, true);
      for (const member of absent) member.start();
    }
    await checkDivergedNodeExits(job, victim, "serves a changed value");
    victim.start();
    await checkDivergedNodeExits(job, victim, "starts again after it was outvoted");
    if (site.plan.hasBackups) await checkEarlierBackupsKept(job, others, backups);
    await checkHealthDivergenceFinding(job, true);

    await wipeAndRestart(job, victim);
    await troubleshootUntilVoter(job, victim);
    await site.world.sleep(DIVERGENCE_DETECTION_MS_MAX / 3);
    await checkHealthDivergenceFinding(job, false);
    site.world.hit("an outvoted member is replaced");
  },
};

async function flipBit({ run }: Machine): Promise<void> {
  const read = { consistency: "stale", timeoutMs: DIVERGENCE_DETECTION_MS_MAX } as const;
  const store = await run!.node!.service.readable(read) as KvReader;
  const range = { start: keyFromText(KEY)!, end: null, limit: 1, bytesMax: Infinity };
  store.range({ ...range, asViews: true }).records[0]!.value[0]! ^= 8;
}

async function checkDivergedNodeExits(
  job: ProcedureRun,
  machine: Machine,
  otherwise: string,
): Promise<void> {
  if (await job.site.world.until(() => machine.hasFailed, DIVERGENCE_DETECTION_MS_MAX)) return;
  failDivergenceCheck(job, `${machine.name} ${otherwise}`);
}

async function checkHealthDivergenceFinding(job: ProcedureRun, isExpected: boolean): Promise<void> {
  const findings = await runHealth(job.operator, job.site.members);
  const isFound = findings.some(({ level, problem }) =>
    level === "critical" && problem.includes("contents")
  );
  if (isFound !== isExpected) {
    failDivergenceCheck(job, `health finds ${JSON.stringify(findings)}`);
  }
}

/**
 * Waits for the scheduled backups to rotate, and checks that each machine still has one of its last
 * two backups from before.
 */
async function checkEarlierBackupsKept(
  job: ProcedureRun,
  machines: readonly Machine[],
  earlier: readonly (readonly string[])[],
): Promise<void> {
  await job.site.world.sleep(BACKUP_ROTATION_MS);
  for (const [at, { name, backups }] of machines.entries()) {
    // The node's first backup of its store may stay for another reason.
    if (earlier[at]!.slice(-2).some((backup) => backups.good.includes(backup))) continue;
    failDivergenceCheck(job, `${name} keeps no backup from before the last agreement`);
  }
}

function failDivergenceCheck({ site }: ProcedureRun, evidence: string): void {
  site.world.fail("contents", `${evidence}\n${site.describe()}`);
}
