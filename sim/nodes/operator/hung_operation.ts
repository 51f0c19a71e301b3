// Checks docs/troubleshooting.md#a-disk-hangs for a single operation. The procedure runs after the fault
// phase, so that only its own fault explains a failure.
//
// I89: `raftkv health` names a disk on which any one operation hangs. If the other members are a
// majority, writes go on. A leader that takes no writes is not ready.
//
// A violation:
// 1. The sync of the leader's snapshot hangs, and its log outgrows the snapshot.
// 2. The leader holds all writes back, and goes on sending heartbeats.
// 3. No other member takes over, which breaks I89.
//
// Exceptions:
// - The writes may never cause the chosen operation. Nothing is checked then.

import { probeWriteAndRead, TIME_TO_SERVE_MS_MAX } from "../checks/serving.ts";
import { Failure } from "../clients/store_client.ts";
import { DATA_DIRECTORY, type Machine } from "../site/machine.ts";
import { HUNG_CHANGES, HungChange, type HungChangeKind } from "../world/hung_change.ts";
import { runHealth } from "./health.ts";
import { type Procedure, type ProcedureRun, resultOrFailure } from "./operator.ts";

/** A round of writes exceeds the distance between snapshots, and the margin of the log, of most plans. */
const ROUND = { writeCount: 20, value: "h".repeat(4_000) };
const ROUNDS_MAX = 4;

/** The deadline of an operation, and the time to notice it, to report it and to act. */
const REACTION_MS = 8_000;

/** The procedure that lets one disk operation hang under writes. */
export const HUNG_OPERATION_PROCEDURE: Procedure = {
  name: "hung-operation",
  what: "at the end, one disk operation hangs under writes, such as the sync of a snapshot",
  share: 0.25,
  pausesMs: REACTION_MS + TIME_TO_SERVE_MS_MAX,
  async run(job) {
    const { site, prng } = job;
    for (const member of site.members) await job.ready(member);
    const machine = (prng.chance(0.7) ? site.leader : undefined) ?? prng.pick([...site.members])!;
    for (const kind of prng.shuffled(HUNG_CHANGES).slice(0, 3)) {
      if (await maybeHangAndCheck(job, { machine, kind })) break;
    }
    machine.drive.hungChange = null;
    for (const member of site.members) await job.ready(member);
  },
};

/** Writes until an operation of this kind hangs, and checks I89. Returns whether one has hung. */
export async function maybeHangAndCheck(
  job: ProcedureRun,
  { machine, kind }: { readonly machine: Machine; readonly kind: HungChangeKind },
): Promise<boolean> {
  const fault = machine.drive.hungChange = new HungChange(kind, DATA_DIRECTORY);
  for (let round = 0; round < ROUNDS_MAX && !fault.hasStruck; round++) await writeRound(job);
  if (!fault.hasStruck) return false;
  job.note(`${machine.name} hangs in: ${kind}`);
  await writeRound(job);
  await checkHungOperation(job, machine);
  return true;
}

/** Checks I89 for a machine on which an operation has just begun to hang. */
export async function checkHungOperation(job: ProcedureRun, machine: Machine): Promise<void> {
  const { operator, site, site: { world, members } } = job;
  const fail = (what: string) => world.fail("hungDisk", `${what}\n${site.describe()}`);
  await world.sleep(REACTION_MS);
  const findings = await runHealth(operator, members);
  if (!findings.some(({ problem }) => problem.includes(`of ${machine.nodeId} has not finished`))) {
    fail(`The disk of ${machine.name} is not named`);
  }
  const other = [...members].find((member) => member !== machine) ?? machine;
  const endMs = world.nowMs + TIME_TO_SERVE_MS_MAX;
  let failure = await probeWriteAndRead(operator, other);
  while (failure !== null && members.size >= 3) {
    if (world.nowMs > endMs) return fail(`A write at ${other.name} fails: ${failure.message}`);
    await job.pause(100, 300);
    failure = await probeWriteAndRead(operator, other);
  }
  if (failure !== null && site.leader === machine) {
    const { ok } = await operator.probe(machine, "/readyz");
    if (ok) fail(`${machine.name} is ready, and a write fails: ${failure.message}`);
  }
  world.hit("a node with one hung operation is named");
}

/** Overwrites a key until the round ends or a write fails. A compaction retires the old values. */
async function writeRound({ operator }: ProcedureRun): Promise<void> {
  await operator.command(async (kv) => {
    let revision = 0;
    for (let count = 0; count < ROUND.writeCount; count++) {
      const result = await resultOrFailure(kv.put(`hung/${count % 10}`, ROUND.value));
      if (result instanceof Failure) return;
      ({ revision } = result);
    }
    await kv.compact(revision);
  });
}
