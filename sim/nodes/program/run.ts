// Runs one seed of `deno task sim --machine`, which tests a program with its own state machine
// (`bank.ts`) in place of the key-value store.
//
// 1. The cluster goes through a storm: the faults and most operator procedures of the key-value
//    store, and upgrades of the program, begin at random times.
// 2. All members must have the same state, and it must match the results of the payments.
// 3. In some runs, the operator restores all members, by `snapshot restore` or by `--restore`, and a
//    second storm follows.

import { isDeepStrictEqual } from "node:util";
import type { PlanLimits, SeedReport } from "@raftkv/sim";
import { checkRevisionAndVotersAgree } from "../checks/agreement.ts";
import { checkLogFollows, UPLOAD_RESUMES_MS_MAX } from "../operator/log_follows.ts";
import { FAULTS } from "../faults.ts";
import { CORRUPT_DISK_PROCEDURE } from "../operator/damage.ts";
import { downloadAndCheckBackup, MAINTENANCE_PROCEDURES } from "../operator/maintenance.ts";
import { MEMBER_PROCEDURES } from "../operator/members.ts";
import type { ProcedureRun } from "../operator/operator.ts";
import { restoreAll } from "../operator/restore.ts";
import { noteStore, restoreBySetting } from "../operator/restore_setting.ts";
import { BUCKET_FEATURE, drawPlan, type OptionalRunFeature, type Plan } from "../plan.ts";
import { VirtualCluster } from "../site/virtual_cluster.ts";
import { buildSeedReport, type RunOptions, Storm } from "../storm.ts";
import { World } from "../world/world.ts";
import type { BankState } from "./bank.ts";
import { BankProgram } from "./bank_program.ts";
import { PaymentLoad } from "./payments.ts";
import { RELEASE_PROCEDURES } from "./releases.ts";

/**
 * The key-value store's procedures for members, maintenance and a corrupt disk, except `quota`: a
 * custom state machine has no quota.
 */
const PROCEDURES_SHARED_WITH_KV = [
  ...MEMBER_PROCEDURES,
  ...MAINTENANCE_PROCEDURES,
  CORRUPT_DISK_PROCEDURE,
]
  .filter(({ name }) => name !== "quota");

const RESTORE_FEATURE: OptionalRunFeature = {
  name: "restore",
  what: "all members lose their data, and get a saved backup by snapshot restore",
  share: 0.25,
};

const RESTORE_SETTING_FEATURE: OptionalRunFeature = {
  name: "restore-setting",
  what: "all members restart with --restore, on their old directories or on empty ones",
  share: 0.35,
};

/** The faults, procedures and other optional parts that the plan of a run may enable. */
export const FEATURES: readonly OptionalRunFeature[] = [
  ...FAULTS,
  ...PROCEDURES_SHARED_WITH_KV,
  ...RELEASE_PROCEDURES,
  RESTORE_FEATURE,
  RESTORE_SETTING_FEATURE,
  BUCKET_FEATURE,
];

/** Derives the plan of a run with a custom state machine from its seed. */
export function planOf(seed: number, limits: PlanLimits = {}): Plan {
  return drawPlan(seed, FEATURES, limits);
}

/** Runs one seed. A violated invariant is returned in the report, and is not thrown. */
export async function runSeed(seed: number, options: RunOptions = {}): Promise<SeedReport> {
  const plan = planOf(seed, options);
  const world = new World(seed);
  world.trace.onLine = options.onLine ?? null;
  const program = new BankProgram(world, world.prngFor("release").pick([1, 1, 1, 2])!);
  const site = new VirtualCluster(world, plan, program);
  const run = new Run(site, program);
  await world.run(async () => {
    await run.carryOut();
    await site.targets.audit();
  });
  return buildSeedReport(world, { seed, plan, answered: run.answered });
}

class Run {
  /** The number of calls that have succeeded. */
  answered = 0;
  readonly #site: VirtualCluster;
  readonly #program: BankProgram;
  readonly #storm: Storm;

  constructor(site: VirtualCluster, program: BankProgram) {
    this.#site = site;
    this.#program = program;
    // `site.members` may still list a member whose removal has committed, so it is filtered.
    program.members = () =>
      [...site.members].filter(({ nodeId }) =>
        site.store.configurations.committed.members.some(({ id }) => id === nodeId)
      );
    this.#storm = new Storm(site, [
      ...PROCEDURES_SHARED_WITH_KV,
      ...RELEASE_PROCEDURES.map((each) => ({
        ...each,
        run: (job: ProcedureRun) => each.run(job, program),
      })),
    ]);
  }

  async carryOut(): Promise<void> {
    const site = this.#site;
    await this.#storm.setUp();
    const before = await this.#runStorm("first", site.plan.stormMs);
    if (site.plan.faults.includes(RESTORE_FEATURE.name)) {
      await this.#storm.finish(RESTORE_FEATURE.name, async (job) => {
        await backUpAndRestoreAllMembers(job);
        if (isDeepStrictEqual(await this.#read(job), before)) return;
        site.world.fail("backup", "The restored state differs from that of the backup");
      });
    } else if (site.plan.faults.includes(RESTORE_SETTING_FEATURE.name)) {
      await this.#storm.finishUnderFaults(
        RESTORE_SETTING_FEATURE.name,
        async (job) => restoreBySetting(job, await noteStore(job)),
      );
      await this.#storm.finish("inspection", (job) => this.#awaitVersion(job));
      this.#storm.operator.backups = [];
    } else return;
    await this.#runStorm("second", site.plan.stormMs / 2);
  }

  /** Runs a fault phase on the current cluster, checks the results, and returns the final state. */
  async #runStorm(name: string, stormMs: number): Promise<BankState> {
    const payments = new PaymentLoad(this.#site, this.#program, name);
    await this.#storm.run(payments, { name, stormMs });
    await this.#storm.finish("upload", checkLogFollows, { afterMs: UPLOAD_RESUMES_MS_MAX });
    await checkRevisionAndVotersAgree(this.#site);
    const books = await this.#storm.finish("inspection", async (job) => {
      await this.#awaitVersion(job);
      return await this.#read(job);
    });
    payments.checkFinalState(books);
    this.answered += payments.answered;
    return books;
  }

  /** Waits until the members use the newest version that all of them support. */
  async #awaitVersion(job: ProcedureRun): Promise<void> {
    const { members, world } = this.#site;
    await job.until(
      "all members",
      () => members.values().every((each) => this.#program.processOf(each)),
    );
    const processes = [...members].map((member) => this.#program.processOf(member)!);
    const version = Math.min(...processes.map(({ release }) => release));
    await job.until(`version ${version}`, () => {
      return processes.every(({ machine }) => machine.version === version);
    });
    if (this.#program.version > 1) world.hit("the version of the machine is raised");
  }

  /** Reads the bank's state on every member, checks that all are equal, and returns it. */
  async #read(job: ProcedureRun): Promise<BankState> {
    const states: BankState[] = [];
    for (const member of this.#site.members) {
      const query = () =>
        this.#program.query(member, (books) => structuredClone(books), READ_TIMEOUT_MS);
      states.push(await job.retry(`the state of ${member.name}`, query));
    }
    if (!states.every((state) => isDeepStrictEqual(state, states[0]))) {
      this.#site.world.fail("equalStates", `The states differ:\n${this.#site.describe()}`);
    }
    return states[0]!;
  }
}

const READ_TIMEOUT_MS = 3_000;

async function backUpAndRestoreAllMembers(job: ProcedureRun): Promise<void> {
  const { site } = job;
  await restoreAll(job, await downloadAndCheckBackup(job));
  site.world.hit("a saved backup is restored");
}
