// I72: After a mistake that breaks Raft's assumptions, acknowledged writes may be lost, but not
// silently. Once the nodes that still hold such a write are back, a node exits or `health` is
// critical. No directory loses a write that it knew to be committed. The check finds a directory's
// writes by running `recover` on a copy of it. The trace calls the nodes that hold such a write
// "witnesses".
//
// A violation:
// 1. A and B commit a write while C is down.
// 2. B stops, and the disk of A is rolled back to an older copy. A and C elect a leader without the
//    write.
// 3. B returns, and lets that leader overwrite the last copy.
//
// Exceptions:
// - Any exit of a node and any critical finding count as the report. Their words are not checked.

import { keyFromText } from "@raftkv/core/kv";
import { runHealth } from "../operator/health.ts";
import type { ProcedureRun } from "../operator/operator.ts";
import { forceNewClusterOnDrive } from "../operator/recover.ts";
import { DATA_DIRECTORY, type Machine } from "../site/machine.ts";
import { Drive } from "../world/drive.ts";
import { doAllServeLinearizableRead, TIME_TO_SERVE_MS_MAX } from "./serving.ts";

/**
 * Checks that no committed write is lost silently after an operator's mistake (I72). It first ends
 * all faults, and starts every node that has not failed.
 *
 * @param keys Keys that were written at most once, and never deleted.
 */
export async function checkNoSilentWriteLoss(
  job: ProcedureRun,
  keys: readonly string[],
): Promise<void> {
  const { site } = job;
  const { world } = site;
  await site.holdRunning(async () => {
    world.note("check: the witnesses are back");
    const copies = new Map<Machine, Set<string>>();
    for (const machine of site.machines) {
      const revision = machine.run?.status?.revision ?? machine.past.revision;
      copies.set(machine, await recoverKeysFromDiskCopy(job, { machine, keys, revision }));
    }
    for (const machine of site.machines) if (!machine.hasFailed) machine.start();
    await world.until(() => areAllCaughtUpWithLeader([...site.machines]), TIME_TO_SERVE_MS_MAX);
    await checkLossIsReported(job, new Set(copies.values().flatMap((some) => some)));
    for (const [machine, before] of copies) {
      const [gone] = before.difference(
        await recoverKeysFromDiskCopy(job, { machine, keys, revision: Infinity }),
      );
      if (gone === undefined) continue;
      world.fail("lastCopy", `${machine.name} has lost its copy of ${gone}:\n${site.describe()}`);
    }
  });
}

/**
 * If a leader serves without one of the `committed` keys, checks that the loss is reported: a node
 * must exit, or `raftkv health` must have a critical finding.
 */
async function checkLossIsReported(
  job: ProcedureRun,
  committed: ReadonlySet<string>,
): Promise<void> {
  const { site, operator } = job;
  const machines = [...site.machines];
  for (const machine of machines) {
    if (
      machine.run?.status?.role !== "leader" ||
      !await doAllServeLinearizableRead(operator, [machine])
    ) continue;
    const present = await recoverKeysFromDiskCopy(job, {
      machine,
      keys: [...committed],
      revision: Infinity,
    });
    const [lost] = committed.difference(present);
    if (lost === undefined) continue;
    // If two processes have led in one term, the logs seem to match, and only the state hashes
    // differ.
    const hasExited = () => machines.some(({ hasFailed }) => hasFailed);
    const isReported = await site.world.until(hasExited, TIME_TO_SERVE_MS_MAX) ||
      (await runHealth(operator, machines)).some(({ level }) => level === "critical");
    if (isReported) return site.world.hit("a witness keeps the last copy");
    site.world.fail("lastCopy", `${machine.name} lacks ${lost}, unreported:\n${site.describe()}`);
  }
}

/** Whether all nodes that have not exited follow one leader, and have applied its entries. */
function areAllCaughtUpWithLeader(machines: readonly Machine[]): boolean {
  const statuses = machines.filter(({ hasFailed }) => !hasFailed).map(({ run }) => run?.status);
  const leader = statuses.find((status) => status?.role === "leader");
  return statuses.every((status) =>
    !!leader && status?.leaderId === leader.id && status.appliedIndex === leader.lastIndex
  );
}

/**
 * Runs `recover` on a copy of a machine's data directory. Returns those of `keys` that the
 * recovered state contains, and that were written at or before `revision`.
 */
async function recoverKeysFromDiskCopy(
  job: ProcedureRun,
  { machine, keys, revision }: {
    readonly machine: Machine;
    readonly keys: readonly string[];
    readonly revision: number;
  },
): Promise<Set<string>> {
  const drive = new Drive(job.prng, 0);
  machine.drive.copyTo(drive, DATA_DIRECTORY);
  const { state } = await forceNewClusterOnDrive(job, {
    drive,
    id: machine.nodeId!,
    url: machine.url,
  });
  return new Set(keys.filter((key) => {
    const record = state.get(keyFromText(key)!);
    return record !== undefined && record.modRevision <= revision;
  }));
}
