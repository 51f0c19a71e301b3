// I83: Wrong clocks change no expiry, and the members report them ("Clocks" in docs/guarantees.md).
// The check runs after all other faults have ended, so the time of each expiry is known.
//
// A violation:
// 1. A client writes a key that lives for an hour.
// 2. The leader's clock jumps two hours ahead.
// 3. The key expires at once.
//
// Exceptions:
// - The `expireIn` of Deno KV is not checked if at least half of the clocks are wrong. It expires
//   by the date of the store, which those clocks then decide.

import { openKv } from "@raftkv/denokv";
import { connectOptionsOf } from "../clients/native_client.ts";
import type { Procedure, ProcedureRun } from "../operator/operator.ts";
import { stopAndDisableNode } from "../operator/repair.ts";
import type { Machine } from "../site/machine.ts";

const HOUR_MS = 3_600_000;

/** The lifetimes of a key that must expire during the check, and of one that must not. */
const KEY_LIFETIMES_MS = { short: 2_000, long: HOUR_MS };

/** The time in which the members compare their clocks, and the leader deletes what is due. */
const SKEW_AND_EXPIRY_WAIT_MS = 2_500;

/**
 * The operator procedure that makes clocks jump. It checks that keys still expire on time, and that
 * the members report the clock skew.
 */
export const CLOCK_JUMP_PROCEDURE: Procedure = {
  name: "clock-jump",
  what: "at the end, the clocks of the leader or of all jump by hours while keys wait to expire",
  share: 0.12,
  async run(job) {
    const { site, operator, prng } = job;
    const { world } = site;
    const members = [...site.members];
    await job.until("a leader", () => site.leader !== undefined);
    await world.sleep(SKEW_AND_EXPIRY_WAIT_MS);
    using denoKv = await openKv(
      connectOptionsOf(operator.programFor(members.map(({ url }) => url))),
    );
    for (const [key, ms] of Object.entries(KEY_LIFETIMES_MS)) {
      await job.retry(
        "a write",
        () => operator.command((kv) => kv.put(key, 1, { ttl: ms / 1_000 })),
      );
      await job.retry("a write", () => denoKv.set([key], 1, { expireIn: ms }));
    }
    const wrong = prng.chance(0.25) ? members : [site.leader ?? members[0]!];
    await jumpClocksAndMaybeMoveLeader(job, wrong);
    await world.sleep(KEY_LIFETIMES_MS.short + SKEW_AND_EXPIRY_WAIT_MS);
    for (const key of Object.keys(KEY_LIFETIMES_MS)) {
      const check = (kind: string, isThere: boolean) => {
        if (isThere === (key === "long")) return;
        world.fail("clocks", `A key with a ${key} ${kind} ${isThere ? "stays" : "has expired"}`);
      };
      check("ttl", await job.retry("a read", () => operator.curl(members[0]!).get(key)) !== null);
      if (2 * wrong.length >= members.length) continue;
      check("expireIn", (await job.retry("a read", () => denoKv.get([key]))).value !== null);
    }
    await checkClockSkewReports(job, wrong);
    site.endFaults();
    await checkClockSkewReports(job, []);
    world.hit("keys expire in time under wrong clocks");
  },
};

/**
 * Sets the clocks of `machines` to the same wrong date. In half of the cases, it then restarts one
 * of their nodes and transfers the leadership to it.
 */
async function jumpClocksAndMaybeMoveLeader(
  job: ProcedureRun,
  machines: readonly Machine[],
): Promise<void> {
  const { operator, prng } = job;
  const aheadMs = prng.pick([1, -1])! * prng.logUniform(2, 1_000) * HOUR_MS;
  job.note(`${machines.map(({ name }) => name)} are ${aheadMs} ms ahead`);
  job.site.begun.add("clock-jump");
  for (const { clock } of machines) clock.aheadMs = aheadMs;
  if (prng.chance(0.5)) return;
  const machine = prng.pick(machines)!;
  await stopAndDisableNode(job, machine);
  machine.start();
  await job.ready(machine);
  await operator.command((kv) => kv.moveLeader(machine.nodeId!));
}

/** Checks that each member reports exactly those members whose date differs from its own. */
async function checkClockSkewReports(
  { site }: ProcedureRun,
  wrong: readonly Machine[],
): Promise<void> {
  const members = [...site.members];
  const reportsRightly = (machine: Machine) =>
    members.every((peer) =>
      machine.run?.skewedPeers.has(peer.nodeId!) ===
        (wrong.includes(machine) !== wrong.includes(peer))
    );
  if (await site.world.until(() => members.every(reportsRightly), SKEW_AND_EXPIRY_WAIT_MS)) return;
  const reports = members.map(({ nodeId, run }) =>
    `${nodeId} reports ${[...run?.skewedPeers ?? []]}`
  );
  site.world.fail("clocks", [`Wrong: ${wrong.map(({ nodeId }) => nodeId)}`, ...reports].join("\n"));
}
