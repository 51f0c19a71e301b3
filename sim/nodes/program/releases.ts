// The operator's procedures that install another release of the bank program during a fault phase.
// `run.ts` adds them to the usual procedures. They follow "Upgrade a state machine" in
// docs/guides/state-machines.md. Release N supports versions 1 to N of the state machine.

import { stopAndDisableNode } from "../operator/repair.ts";
import type { Procedure, ProcedureRun } from "../operator/operator.ts";
import type { Machine } from "../site/machine.ts";
import { NEWEST_BANK_RELEASE } from "./bank.ts";
import type { BankProgram } from "./bank_program.ts";

/** A procedure that also takes the program whose release it changes. */
interface ReleaseProcedure extends Omit<Procedure, "run"> {
  run(job: ProcedureRun, program: BankProgram): Promise<void>;
}

/**
 * A rolling upgrade, and the start of a release that is too old. Only one of them runs at a time.
 */
export const RELEASE_PROCEDURES: readonly ReleaseProcedure[] = [
  {
    name: "upgrade",
    what: "the program gets its next release, node by node",
    share: 0.9,
    async run(job, program) {
      const { machines, members } = job.site;
      // The upgrade does not begin while a host is outside the members. If that host joined with
      // the old release, its node would stop once the others use the new version.
      if (
        program.release === NEWEST_BANK_RELEASE || !hasNoOtherReleaseJobRunning(job) ||
        machines.size > members.size
      ) return;
      await upgradeAllMembers(job, program);
    },
  },
  {
    name: "old-release",
    what: "a member starts with a release that lacks the cluster's version",
    share: 0.5,
    async run(job, program) {
      if (program.version === 1 || !hasNoOtherReleaseJobRunning(job)) return;
      const machine = job.take("restart");
      if (machine === undefined) return;
      const release = program.installed.get(machine)!;
      await startOldRelease(job, { machine, program });
      program.installed.set(machine, release);
      machine.expectedErrors = [];
      machine.start();
      await job.ready(machine);
    },
  },
];

/** Installs the next release on every member, and restarts each. */
async function upgradeAllMembers(job: ProcedureRun, program: BankProgram): Promise<void> {
  const { site, prng } = job;
  const release = ++program.release;
  for (;;) {
    await site.untilReleased();
    const outdated = [...site.members].filter((each) =>
      (program.processOf(each)?.release ?? program.installed.get(each) ?? release) < release
    );
    if (outdated.length === 0) return;
    const machine = job.take("restart", outdated);
    if (machine === undefined) {
      job.waitsFor = "a member that no other procedure has";
      await job.pause(100, 500);
      continue;
    }
    if (prng.chance(0.8)) await stopAndDisableNode(job, machine);
    else machine.kill();
    program.installed.set(machine, release);
    await job.pause(10, 1_500);
    machine.start();
    await job.ready(machine);
    job.machines.delete(machine);
  }
}

/**
 * Restarts a node with a release that lacks the cluster's version, and waits for it to exit. It
 * must exit at startup if its disk already records that version, and otherwise once the leader
 * sends it.
 */
async function startOldRelease(
  job: ProcedureRun,
  { machine, program }: { readonly machine: Machine; readonly program: BankProgram },
): Promise<void> {
  const { site } = job;
  await stopAndDisableNode(job, machine);
  program.installed.set(machine, program.version - 1);
  machine.expectedErrors = ["MachineVersionError"];
  await job.until(`the exit of ${machine.name}`, () => {
    if (machine.hasFailed) return true;
    if (!site.isHeld) machine.start();
    // A check that a majority serves must not choose this node, which is about to exit.
    machine.isEnabled = false;
    return false;
  });
  site.world.hit("a release without the cluster's version stops");
}

function hasNoOtherReleaseJobRunning(job: ProcedureRun): boolean {
  return [...job.operator.jobs].every((other) =>
    other === job || !RELEASE_PROCEDURES.some(({ name }) => other.name.startsWith(`${name} `))
  );
}
