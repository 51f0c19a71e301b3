/**
 * One run of whole nodes: a store lives through a storm of faults and procedures, calms down and is
 * judged. After a disaster a second store does the same.
 *
 * @module
 */

import type { PlanLimits, SeedReport } from "@raftkv/sim";
import { checkAgreement, checkRestored, readLedger } from "./checks/agreement.ts";
import { checkMajority } from "./checks/majority.ts";
import type { LedgerState } from "./clients/ledger.ts";
import { Workload } from "./clients/workload.ts";
import { causeFault, FAULTS } from "./faults.ts";
import { type Disaster, DISASTERS } from "./operator/disasters.ts";
import { BULK_PROCEDURES } from "./operator/bulk_changes.ts";
import { MAINTENANCE_PROCEDURES } from "./operator/maintenance.ts";
import { MEMBER_PROCEDURES } from "./operator/members.ts";
import { type Job, Operator } from "./operator/operator.ts";
import { SMALLER_HOSTS } from "./operator/smaller_hosts.ts";
import { describePlan, drawPlan, type Happening, type Plan } from "./plan.ts";
import { Site } from "./site/site.ts";
import type { Dice } from "./world/dice.ts";
import { World } from "./world/world.ts";

const PROCEDURES = [...MEMBER_PROCEDURES, ...MAINTENANCE_PROCEDURES, ...BULK_PROCEDURES];

/** All that may happen in a run. */
export const HAPPENINGS: readonly Happening[] = [
  ...FAULTS,
  ...PROCEDURES,
  ...DISASTERS,
  SMALLER_HOSTS,
];

/** The mean time between two checks of progress in a storm. */
const CHECK_MS = 8_000;

/** The time after the last fault in which all procedures and requests must end. */
const CALM_MS_MAX = 60_000;

const JOBS_MAX = 4;

/** Options of a run. */
export interface RunOptions extends PlanLimits {
  /** Takes every event as a line. */
  readonly onLine?: (line: string) => void;
}

/** Returns the plan of a seed. */
export function planOf(seed: number, limits: PlanLimits = {}): Plan {
  return drawPlan(seed, HAPPENINGS, limits);
}

/** Runs one seed. It does not throw for a broken promise, but reports it. */
export async function runSeed(seed: number, options: RunOptions = {}): Promise<SeedReport> {
  const plan = planOf(seed, options);
  const world = new World(seed);
  world.trace.onLine = options.onLine ?? null;
  const run = new Run(new Site(world, plan));
  await world.run(() => run.carryOut());
  const { violation } = world;
  return {
    seed,
    plan: describePlan(plan),
    virtualMs: world.nowMs,
    digest: world.digest,
    marks: world.marks.counts,
    answered: run.answered,
    violation,
    lastEvents: violation === null ? [] : world.trace.lastLines,
  };
}

class Run {
  /** The number of requests that have succeeded. */
  answered = 0;
  readonly #site: Site;
  readonly #world: World;
  readonly #operator: Operator;

  constructor(site: Site) {
    this.#site = site;
    this.#world = site.world;
    this.#operator = new Operator(site);
  }

  async carryOut(): Promise<void> {
    const site = this.#site;
    for (const machine of site.members) machine.start();
    const before = await this.#live("first", site.plan.stormMs);
    const disaster = this.#world.diceFor("disaster").pick(this.#planned(DISASTERS));
    if (disaster !== undefined) await this.#outlive(disaster, before);
    for (const { name, run } of this.#planned([SMALLER_HOSTS])) await this.#finish(name, run);
  }

  /** Lets a disaster end the store with this ledger, and the next store live. */
  async #outlive(disaster: Disaster, before: LedgerState): Promise<void> {
    await this.#finish(disaster.name, async (job) => {
      const revision = await disaster.run(job);
      const after = await readLedger(job, "first/ledger/");
      checkRestored(this.#world, { before, after, revision });
    });
    this.#operator.backups = [];
    await this.#live("second", this.#site.plan.stormMs / 2);
  }

  /** Lets the present store go through a storm, judges it, and returns its ledger. */
  async #live(name: string, stormMs: number): Promise<LedgerState> {
    const site = this.#site;
    const workload = new Workload(site, name);
    this.#operator.acknowledgedRevision = () => workload.ledger.revision;
    await this.#storm(workload, { name, stormMs });
    await this.#calmDown(workload);
    workload.end();
    await checkAgreement(site);
    const state = await this.#finish(
      "inspection",
      (job) => readLedger(job, workload.ledger.prefix),
    );
    workload.judge(state);
    this.answered += workload.answered;
    return state;
  }

  async #storm(
    workload: Workload,
    { name, stormMs }: { name: string; stormMs: number },
  ): Promise<void> {
    const operator = this.#operator;
    const { site } = operator;
    const { world, plan } = site;
    const endMs = world.nowMs + stormMs;
    let isOver = false;
    const repeat = (part: string, meanMs: number, task: (dice: Dice) => Promise<void>) => {
      const dice = world.diceFor(`${name} ${part}`);
      world.spawn(async () => {
        for (;;) {
          await world.sleep(dice.waitMs(meanMs));
          if (isOver) return;
          world.spawn(() => task(dice));
        }
      });
    };
    const isStormy = () => !site.isHeld && world.nowMs < endMs;
    const faults = this.#planned(FAULTS);
    const procedures = this.#planned(PROCEDURES);
    repeat("requests", plan.requestMs, () => workload.act());
    repeat("faults", plan.faultMs, async (dice) => {
      if (isStormy()) await causeFault(site, { faults, dice });
    });
    repeat("checks", CHECK_MS, async (dice) => {
      if (isStormy() && site.isSetUp) await checkMajority(operator, dice);
    });
    repeat("procedures", plan.procedureMs, async (dice) => {
      const procedure = dice.pick(procedures);
      if (procedure === undefined || !isStormy() || !site.isSetUp) return;
      if (operator.jobs.size >= JOBS_MAX) return;
      const before = site.store.configurations.committed;
      await operator.carryOut(procedure.name, procedure.run);
      const hasChanged = site.store.configurations.committed !== before;
      if (hasChanged && isStormy()) await checkMajority(operator, dice);
    });
    await world.sleep(stormMs);
    if (site.isSetUp) await checkMajority(operator, world.diceFor(`${name} last check`));
    isOver = true;
  }

  /** Ends the faults, and waits for the procedures and the requests. */
  async #calmDown(workload: Workload): Promise<void> {
    const { site, jobs } = this.#operator;
    const { world } = site;
    world.note("the storm is over");
    workload.endWatches();
    const isCalm = () => {
      // A fault that was drawn in the storm may strike a little later.
      if (!site.isHeld) {
        site.endFaults();
        site.startEnabled();
      }
      return jobs.size === 0 && workload.open.size === 0 && site.isSetUp;
    };
    if (await world.until(isCalm, CALM_MS_MAX)) return;
    const [request] = workload.open;
    if (request === undefined || jobs.size > 0) this.#failForJobs();
    else world.fail("deadline", `Without an end: ${request.what}`);
  }

  /** Carries out steps that must end in time, since no fault is left. */
  async #finish<T>(name: string, steps: (job: Job) => Promise<T>): Promise<T> {
    let hasEnded = false;
    this.#world.queue.after(CALM_MS_MAX, () => hasEnded || this.#failForJobs());
    const result = await this.#operator.carryOut(name, steps);
    hasEnded = true;
    return result;
  }

  #failForJobs(): void {
    const waits = [...this.#operator.jobs].map(({ name, waitsFor }) =>
      `${name} waits for ${waitsFor}`
    );
    const lines = [`${CALM_MS_MAX} ms after the last fault:`, ...waits, this.#site.describe()];
    this.#world.fail("procedure", lines.join("\n"));
  }

  #planned<T extends Happening>(happenings: readonly T[]): readonly T[] {
    return happenings.filter(({ name }) => this.#site.plan.faults.includes(name));
  }
}
