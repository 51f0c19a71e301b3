// Drives the two main phases of a run, for the three `run.ts` files.
//
// In the storm, client requests, faults, the operator's procedures and checks that a majority
// serves begin at random times and overlap. In the calm that follows, the faults end. Every request
// (I39) and every procedure (I59) must then end within a minute.
//
// A violation:
// 1. A client sends a request during a partition.
// 2. The partition ends, and the node has lost track of the request.
// 3. The client still waits a minute later, which breaks I39.
//
// Exceptions:
// - The load decides which requests must end. `clients/load.ts` lists those that need not.

import type { PlanLimits, SeedReport } from "@raftkv/sim";
import { checkBareMajorityServes } from "./checks/majority.ts";
import { FAULTS, injectRandomFault } from "./faults.ts";
import { joinPlannedMembers } from "./operator/members.ts";
import { Operator, type Procedure, type ProcedureRun } from "./operator/operator.ts";
import { describePlan, type OptionalRunFeature, type Plan } from "./plan.ts";
import type { VirtualCluster } from "./site/virtual_cluster.ts";
import type { Prng } from "./world/prng.ts";
import type { World } from "./world/world.ts";

/** The mean time between two checks that a majority serves (`checks/majority.ts`). */
const MAJORITY_CHECK_INTERVAL_MS_MEAN = 8_000;

/** The time after the last fault within which all operator procedures and requests must end. */
const FINISH_AFTER_FAULTS_MS_MAX = 60_000;

const CONCURRENT_PROCEDURES_MAX = 4;

/** Options of a run. */
export interface RunOptions extends PlanLimits {
  /** Receives each line of the trace. */
  readonly onLine?: (line: string) => void;
}

/** The clients that send requests during a fault phase. */
export interface FaultPhaseClientLoad {
  /** The requests that are still in progress and must end. */
  readonly open: ReadonlySet<{ readonly what: string }>;
  /** Lets a client take one step, which may consist of several requests. */
  act(): Promise<void>;
  /** Ends the requests that never end by themselves, such as watches. */
  endWatches(): void;
}

/** Returns the report of a run that has ended. */
export function buildSeedReport(
  world: World,
  { seed, plan, answered }: {
    readonly seed: number;
    readonly plan: Plan;
    readonly answered: number;
  },
): SeedReport {
  const { violation } = world;
  return {
    seed,
    plan: describePlan(plan),
    virtualMs: world.nowMs,
    digest: world.digest,
    marks: world.marks.counts,
    answered,
    violation,
    lastEvents: violation === null ? [] : world.trace.lastLines,
  };
}

/** Runs fault phases ("storms") on one cluster, and owns the simulated operator of that cluster. */
export class Storm {
  readonly operator: Operator;
  readonly #site: VirtualCluster;
  readonly #world: World;
  readonly #procedures: readonly Procedure[];

  constructor(site: VirtualCluster, procedures: readonly Procedure[]) {
    this.operator = new Operator(site);
    this.#site = site;
    this.#world = site.world;
    this.#procedures = procedures;
  }

  /** Starts the initial members, and lets the planned further members join. */
  async setUp(): Promise<void> {
    for (const machine of this.#site.members) machine.start();
    await this.finish("growth", joinPlannedMembers);
  }

  /** Runs one fault phase, and resolves when all its requests and procedures have ended. */
  async run(load: FaultPhaseClientLoad, storm: { name: string; stormMs: number }): Promise<void> {
    await this.#runFaultPhase(load, storm);
    await this.calmDown(load);
  }

  async #runFaultPhase(
    load: FaultPhaseClientLoad,
    { name, stormMs }: { name: string; stormMs: number },
  ): Promise<void> {
    const operator = this.operator;
    const { site } = operator;
    const { world, plan } = site;
    const endMs = world.nowMs + stormMs;
    let isOver = false;
    const repeat = (part: string, meanMs: number, task: (prng: Prng) => Promise<void>) => {
      const prng = world.prngFor(`${name} ${part}`);
      world.spawn(async () => {
        for (;;) {
          await world.sleep(prng.waitMs(meanMs));
          if (isOver) return;
          world.spawn(() => task(prng));
        }
      });
    };
    const isStormy = () => !site.isHeld && world.nowMs < endMs;
    const faults = this.planned(FAULTS);
    const procedures = this.planned(this.#procedures);
    repeat("requests", plan.requestMs, () => load.act());
    repeat("faults", plan.faultMs, async (prng) => {
      if (isStormy()) await injectRandomFault(site, { faults, prng });
    });
    repeat("checks", MAJORITY_CHECK_INTERVAL_MS_MEAN, async (prng) => {
      if (isStormy() && site.isSetUp) await checkBareMajorityServes(operator, prng);
    });
    repeat("procedures", plan.procedureMs, async (prng) => {
      const procedure = prng.pick(procedures);
      if (procedure === undefined || !isStormy() || !site.isSetUp) return;
      if (operator.jobs.size >= CONCURRENT_PROCEDURES_MAX) return;
      const before = site.store.configurations.committed;
      site.begun.add(procedure.name);
      await operator.carryOut(procedure.name, procedure.run);
      const hasChanged = site.store.configurations.committed !== before;
      if (hasChanged && isStormy()) await checkBareMajorityServes(operator, prng);
    });
    await world.sleep(stormMs);
    if (site.isSetUp) await checkBareMajorityServes(operator, world.prngFor(`${name} last check`));
    isOver = true;
  }

  /**
   * Ends the faults, and waits for all procedures and requests to end. Fails the run if they take
   * too long.
   */
  async calmDown(load: FaultPhaseClientLoad): Promise<void> {
    const { site, jobs } = this.operator;
    const { world } = site;
    world.note("the storm is over");
    load.endWatches();
    const isCalm = () => {
      // A fault that has already begun may take effect a little later, so each poll ends the faults
      // again.
      if (!site.isHeld) site.calm();
      return jobs.size === 0 && load.open.size === 0 && site.isSetUp && !site.hasArmedFault;
    };
    if (await world.until(isCalm, FINISH_AFTER_FAULTS_MS_MAX)) return;
    const [request] = load.open;
    if (request === undefined || jobs.size > 0) this.#failForJobs();
    else world.fail("deadline", `Without an end: ${request.what}`);
  }

  /**
   * Runs `steps` as a job of the operator. The run fails unless the job ends within `afterMs` plus
   * a minute. `afterMs` allows for a time of faults, or for the job's own pauses.
   */
  async finish<T>(
    name: string,
    steps: (job: ProcedureRun) => Promise<T>,
    { afterMs = 0 } = {},
  ): Promise<T> {
    let hasEnded = false;
    this.#world.queue.after(
      afterMs + FINISH_AFTER_FAULTS_MS_MAX,
      () => hasEnded || this.#failForJobs(),
    );
    const result = await this.operator.carryOut(name, steps);
    hasEnded = true;
    return result;
  }

  /**
   * Runs `steps` like `finish`, and injects faults at first, for a third of the plan's `stormMs`.
   * All faults have ended when it resolves.
   */
  async finishUnderFaults<T>(name: string, steps: (job: ProcedureRun) => Promise<T>): Promise<T> {
    const site = this.#site;
    const { world, plan } = site;
    const prng = world.prngFor(`${name} faults`);
    const faults = this.planned(FAULTS);
    const stormMs = plan.stormMs / 3;
    const endMs = world.nowMs + stormMs;
    let isOver = false;
    const injectFaults = async () => {
      while (!await world.until(() => isOver, Math.min(prng.waitMs(plan.faultMs), stormMs))) {
        if (site.isHeld) continue;
        if (world.nowMs < endMs) world.spawn(() => injectRandomFault(site, { faults, prng }));
        else site.calm();
      }
    };
    world.spawn(injectFaults);
    const result = await this.finish(name, steps, { afterMs: 2 * stormMs });
    isOver = true;
    site.calm();
    return result;
  }

  #failForJobs(): void {
    const waits = [...this.operator.jobs].map(({ name, waitsFor }) =>
      `${name} waits for ${waitsFor}`
    );
    const lines = [
      `${FINISH_AFTER_FAULTS_MS_MAX} ms after the last fault:`,
      ...waits,
      this.#site.describe(),
    ];
    this.#world.fail("procedure", lines.join("\n"));
  }

  /** Returns the given features that the plan of this run allows. */
  planned<T extends OptionalRunFeature>(features: readonly T[]): readonly T[] {
    return features.filter(({ name }) => this.#site.plan.faults.includes(name));
  }
}
