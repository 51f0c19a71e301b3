// I86: A member catches up over a link of 1 Mbit/s while a client writes. The leader keeps its
// term, the writes succeed, and the member does not conclude that its leader is dead. The procedure
// runs after the fault phase, so that no fault explains a delay or an election.
//
// A violation:
// 1. A member misses three megabytes, and restarts behind the slow link.
// 2. The leader's heartbeats queue up behind the missed entries.
// 3. The member's election timer expires, and it gives up its leader.
//
// Exceptions:
// - Writes may fail while the majority needs that member, since they must wait for it.

import { LIMITS } from "@raftkv/core";
import { Failure } from "../clients/store_client.ts";
import type { Machine } from "../site/machine.ts";
import { QUOTA_BYTES } from "../site/virtual_cluster.ts";
import { type Procedure, type ProcedureRun, resultOrFailure } from "./operator.ts";
import { joinFlags, killAndWipeNode, stopAndDisableNode } from "./repair.ts";

const SLOW_LINK_BITS_PER_SECOND = 1_000_000;

/** The longest text that fits in a value, between its quotes. */
export const VALUE_TEXT_BYTES_MAX = LIMITS.valueBytesMax - 2;

/**
 * The time that catching up over a slow link may take in addition to the usual limit of a
 * procedure.
 */
export const CATCH_UP_EXTRA_MS_MAX = 120_000;

/**
 * The value that the client writes while the member catches up, and the pause between its writes.
 * They take about a tenth of the link's bandwidth.
 */
const BACKGROUND_WRITE = { text: "w".repeat(3_000), pauseMs: 300 };

/** The factor by which catching up may take longer than the missed bytes alone. */
const CATCH_UP_TIME_MARGIN_FACTOR = 1.5;

/**
 * The writes that a member misses before it catches up over a slow link, and which member that is.
 */
export interface CatchUpScenario {
  /** The number of missed values. */
  readonly count: number;
  /** The size of each value. */
  readonly textBytes: number;
  /** Whether the leader still has the missed values as log entries, or only in a snapshot. */
  readonly form: "entries" | "snapshot";
  /**
   * Which member catches up: one that the majority can do without, one that it needs, or a new one.
   */
  readonly member: "spare" | "needed" | "new";
}

/** The procedure that lets a member catch up over a slow link. */
export const SLOW_CATCH_UP_PROCEDURE: Procedure = {
  name: "slow-catch-up",
  what: "at the end, a member that has missed megabytes catches up at 1 Mbit/s",
  share: 0.1,
  async run(job) {
    const { site, prng } = job;
    const textBytes = prng.pick([30_000, 300_000, VALUE_TEXT_BYTES_MAX])!;
    await catchUpSlowly(job, {
      count: Math.ceil(prng.between(2_000_000, 3_000_000) / textBytes),
      textBytes,
      form: prng.pick(["entries", "snapshot"] as const)!,
      member: site.members.size < 3 ? "new" : prng.pick(["spare", "needed", "new"] as const)!,
    });
    site.world.hit("a member catches up over a slow link");
  },
};

/** Lets a member fall behind and catch up, and checks that. Returns the bytes that it was sent. */
export async function catchUpSlowly(job: ProcedureRun, backlog: CatchUpScenario): Promise<number> {
  const { site, operator, prng } = job;
  await restartWithLargeQuota(job, backlog);
  const leader = site.leader!;
  const followers = prng.shuffled(site.members).filter((each) => each !== leader);
  const member = backlog.member === "new" ? addMachineWithJoinFlags(job) : followers.pop()!;
  await stopAndDisableNode(job, member);
  const text = "x".repeat(backlog.textBytes);
  for (let at = 0; at < backlog.count; at++) {
    await job.retry("a large write", () => operator.curl(leader).put(`missed/${at}`, text));
  }
  // The leader deletes the entries only once its snapshots are on disk.
  if (backlog.form === "snapshot") await job.pause(1_000, 2_000);

  const link = site.network.throttle(member.address, SLOW_LINK_BITS_PER_SECOND);
  member.start();
  const isNeeded = backlog.member === "needed";
  const absent = isNeeded ? followers.slice(Math.floor(site.members.size / 2) - 1) : [];
  await job.until("the slow link", () => member.run?.peers.has(leader.nodeId!) === true);
  for (const machine of absent) await stopAndDisableNode(job, machine);
  // The store may have been full before, and the member may be sent all of it.
  const missedBytes = QUOTA_BYTES + backlog.count * backlog.textBytes;
  await checkCatchUp(job, {
    member,
    leader,
    isNeeded,
    limitMs: CATCH_UP_TIME_MARGIN_FACTOR * link.durationMsOf(missedBytes),
  });
  site.members.add(member);
  operator.inRepair.delete(member);
  site.network.unthrottle();
  for (const machine of absent) machine.start();
  return link.carriedBytes;
}

/**
 * Restarts the members with a quota large enough for the missed values. It sets their snapshot
 * threshold so that their logs keep those values as entries or compact them, as `form` says.
 */
async function restartWithLargeQuota(job: ProcedureRun, { form }: CatchUpScenario): Promise<void> {
  const { site } = job;
  site.flags = {
    ...site.flags,
    "quota-bytes": `${64 * 2 ** 20}`,
    "snapshot-log-bytes-min": `${form === "entries" ? 32 * 2 ** 20 : 100_000}`,
  };
  for (const member of job.prng.shuffled(site.members)) {
    await stopAndDisableNode(job, member);
    member.start();
    await job.ready(member);
  }
  for (const member of site.members) await job.ready(member);
}

function addMachineWithJoinFlags(job: ProcedureRun): Machine {
  const machine = job.site.addMachine();
  killAndWipeNode(job, machine);
  machine.flags = joinFlags(job, machine);
  return machine;
}

interface CatchUpCheckOptions {
  readonly member: Machine;
  readonly leader: Machine;
  /** Whether writes must wait for the member. */
  readonly isNeeded: boolean;
  readonly limitMs: number;
}

/**
 * Keeps writing until the member is a voter that has the latest write. Fails the run if that takes
 * too long, if the leader or the term changes, if the member loses touch with its leader, or if a
 * write fails although it need not wait for the member.
 */
async function checkCatchUp(
  { site, operator }: ProcedureRun,
  { member, leader, isNeeded, limitMs }: CatchUpCheckOptions,
): Promise<void> {
  const { world, store } = site;
  const fail = (what: string) => world.fail("slowLink", `${what}\n${site.describe()}`);
  const endMs = world.nowMs + limitMs;
  const { term } = store;
  const curl = operator.curl(leader);
  let hasFollowed = false;
  for (;;) {
    const written = await resultOrFailure(curl.put("meanwhile", BACKGROUND_WRITE.text));
    await world.sleep(BACKGROUND_WRITE.pauseMs);
    const { status, waitsFor } = member.run!;
    if (site.leader !== leader || store.term !== term) fail(`${leader.name} was deposed`);
    if (written instanceof Failure && !isNeeded) fail(`A write fails: ${written.message}`);
    if (hasFollowed && !status?.leaderId) fail(`${member.name} takes its leader for dead`);
    if (waitsFor?.startsWith("No leader reaches")) fail(`${member.name} reports: ${waitsFor}`);
    if (world.nowMs > endMs) fail(`${member.name} is behind after ${Math.round(limitMs)} ms`);
    hasFollowed = !!status?.leaderId;
    const isVoter = member.configuration?.voters.includes(member.nodeId!);
    if (isVoter && !(written instanceof Failure) && status!.revision >= written) return;
  }
}
