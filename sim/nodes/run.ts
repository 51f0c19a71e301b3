// One run of whole nodes: a store lives through a storm of faults and procedures, calms down and is
// judged. After a disaster a second store does the same. A breach of Raft's assumptions ends the run.

import type { PlanLimits, SeedReport } from "@raftkv/sim";
import { checkAgreement, checkRestored, readWrittenOnce } from "./checks/agreement.ts";
import { CLOCK_JUMP } from "./checks/clocks.ts";
import { FAILOVERS, startSpecialists } from "./clients/failover.ts";
import { FLEET, Fleet } from "./clients/fleet.ts";
import { OPTIONAL_WORKLOADS, VirtualLoad } from "./clients/load.ts";
import { Residents } from "./clients/residents.ts";
import type { Entry } from "./clients/store_client.ts";
import { FAULTS } from "./faults.ts";
import { DAMAGED_DISK, ROTTEN_SNAPSHOT } from "./operator/damage.ts";
import { type Disaster, DISASTERS } from "./operator/disasters.ts";
import { BREACHES } from "./operator/breaches.ts";
import { BULK_PROCEDURES } from "./operator/bulk_changes.ts";
import { FLIPPED_BIT } from "./operator/flipped_bit.ts";
import { LOST_LEARNER } from "./operator/learner.ts";
import { deleteBallast, MAINTENANCE_PROCEDURES } from "./operator/maintenance.ts";
import { MEMBER_PROCEDURES } from "./operator/members.ts";
import { MISTAKES } from "./operator/mistakes.ts";
import { CATCH_UP_MS_MAX, SLOW_CATCH_UP } from "./operator/slow_catch_up.ts";
import { SLOW_READERS } from "./operator/slow_readers.ts";
import { SMALLER_HOSTS } from "./operator/smaller_hosts.ts";
import { drawPlan, type Happening, type Plan } from "./plan.ts";
import { GUARDED_STORE, STORE } from "./site/application.ts";
import { VirtualCluster } from "./site/virtual_cluster.ts";
import { reportOf, type RunOptions, Storm } from "./storm.ts";
import { World } from "./world/world.ts";

const PROCEDURES = [
  ...MEMBER_PROCEDURES,
  ...MAINTENANCE_PROCEDURES,
  ...BULK_PROCEDURES,
  ...MISTAKES,
  DAMAGED_DISK,
];

/** The procedures that need a calm store, in their order. */
const LAST_PROCEDURES = [
  FLIPPED_BIT,
  CLOCK_JUMP,
  ROTTEN_SNAPSHOT,
  SLOW_READERS,
  LOST_LEARNER,
  SMALLER_HOSTS,
];

/** All that may happen in a run. */
export const HAPPENINGS: readonly Happening[] = [
  ...FAULTS,
  ...PROCEDURES,
  ...DISASTERS,
  ...BREACHES,
  ...LAST_PROCEDURES,
  ...OPTIONAL_WORKLOADS,
  ...FAILOVERS,
  FLEET,
  SLOW_CATCH_UP,
];

/** Returns the plan of a seed. */
export function planOf(seed: number, limits: PlanLimits = {}): Plan {
  return drawPlan(seed, HAPPENINGS, limits);
}

/** Runs one seed. It does not throw for a broken promise, but reports it. */
export async function runSeed(seed: number, options: RunOptions = {}): Promise<SeedReport> {
  const plan = planOf(seed, options);
  const world = new World(seed);
  world.trace.onLine = options.onLine ?? null;
  const application = plan.faults.includes("access") ? GUARDED_STORE : STORE;
  const run = new Run(new VirtualCluster(world, plan, application));
  await world.run(() => run.carryOut());
  return reportOf(world, { seed, plan, answered: run.answered });
}

class Run {
  /** The number of requests that have succeeded. */
  answered = 0;
  readonly #site: VirtualCluster;
  readonly #world: World;
  readonly #storm: Storm;
  readonly #residents: Residents;
  readonly #fleet: Fleet | null;

  constructor(site: VirtualCluster) {
    this.#site = site;
    this.#world = site.world;
    this.#storm = new Storm(site, PROCEDURES);
    this.#residents = new Residents(this.#storm.operator);
    this.#fleet = site.plan.faults.includes(FLEET.name) ? new Fleet(this.#storm.operator) : null;
  }

  async carryOut(): Promise<void> {
    const site = this.#site;
    const fleet = this.#fleet;
    await this.#storm.setUp();
    this.#residents.start();
    fleet?.start();
    const before = await this.#live("first", site.plan.stormMs);
    const dice = this.#world.diceFor("disaster");
    const disaster = dice.pick(this.#storm.planned(DISASTERS));
    const breach = site.recordsHistory ? dice.pick(this.#storm.planned(BREACHES)) : undefined;
    if (breach !== undefined && (disaster === undefined || dice.chance(0.5))) {
      if (fleet !== null) await this.#storm.finish("end of the fleet", () => fleet.end());
      this.#residents.isBusy = true;
      return await this.#storm.finishUnderFaults(breach.name, breach.run);
    }
    if (disaster !== undefined) await this.#outlive(disaster, before);
    if (fleet !== null) await this.#storm.finish("end of the fleet", () => fleet.end());
    this.#residents.end();
    for (const { name, run } of this.#storm.planned([SLOW_CATCH_UP])) {
      await this.#storm.finish(name, run, { afterMs: CATCH_UP_MS_MAX });
    }
    for (const { name, run, pausesMs = 0 } of this.#storm.planned(LAST_PROCEDURES)) {
      await this.#storm.finish(name, run, { afterMs: pausesMs });
    }
  }

  /** Lets a disaster end the store with these entries, and the next store live. */
  async #outlive(disaster: Disaster, before: readonly Entry[]): Promise<void> {
    this.#residents.isBusy = true;
    const revision = await this.#storm.finishUnderFaults(disaster.name, disaster.run);
    await this.#storm.finish("inspection", async (job) => {
      const after = await readWrittenOnce(job);
      checkRestored(this.#world, { before, after, revision });
      // The backup may be from a time at which the store was full.
      if (this.#site.begun.has("quota")) await deleteBallast(job);
    });
    await this.#residents.checkFollowing();
    this.#residents.isBusy = false;
    this.#storm.operator.backups = [];
    await this.#live("second", this.#site.plan.stormMs / 2);
  }

  /** Lets the present store go through a storm, judges it, and returns the keys that were written once. */
  async #live(name: string, stormMs: number): Promise<readonly Entry[]> {
    const site = this.#site;
    const storm = this.#storm;
    const load = new VirtualLoad(site, name);
    storm.operator.acknowledgedRevision = () => load.ledger.revision;
    await storm.finish("preparation", (job) => load.prepare(job));
    const hasSpecialists = name === "first" && storm.planned(FAILOVERS).length > 0;
    const checkFailover = hasSpecialists ? await startSpecialists(storm, load) : null;
    await storm.run(load, { name, stormMs });
    load.end();
    await checkFailover?.();
    if (this.#fleet !== null) await storm.finish("fleet", () => this.#fleet!.check());
    await checkAgreement(site);
    await storm.finish("judgement", (job) => load.judge(job));
    this.answered += load.answered;
    return await storm.finish("inspection", readWrittenOnce);
  }
}
