// Runs one seed of `deno task sim --nodes`: real nodes of the key-value store, with real clients.
//
// 1. The cluster goes through a storm, in which faults and the operator's procedures begin at
//    random times. The faults then end, and the clients' results are compared with the final state.
// 2. A disaster may destroy the store. The operator restores or recovers it, and the new store goes
//    through a second storm.
// 3. Procedures that need a cluster without faults come last.
//
// A breach may take the place of steps 2 and 3. It is an operator's mistake that breaks Raft's
// assumptions, such as starting a node on an old copy of its disk, so the run ends after it.

import type { PlanLimits, SeedReport } from "@raftkv/sim";
import { checkAgreement, checkRestored, readWrittenOnce } from "./checks/agreement.ts";
import { CLOCK_JUMP } from "./checks/clocks.ts";
import { EMBEDDED } from "./clients/embedded.ts";
import { FAILOVERS, startSpecialists } from "./clients/failover.ts";
import { FLEET, Fleet } from "./clients/fleet.ts";
import { OPTIONAL_WORKLOADS, VirtualLoad } from "./clients/load.ts";
import { LongLivedClients } from "./clients/long_lived.ts";
import { NODE_READS } from "./clients/node_reads.ts";
import type { Entry } from "./clients/store_client.ts";
import { FAULTS } from "./faults.ts";
import { CORRUPT_LEADER_SNAPSHOT, DAMAGED_DISK } from "./operator/damage.ts";
import { type Disaster, DISASTERS } from "./operator/disasters.ts";
import { BREACHES } from "./operator/breaches.ts";
import { BULK_PROCEDURES } from "./operator/bulk_changes.ts";
import { FLIPPED_BIT } from "./operator/flipped_bit.ts";
import { LOST_LEARNER } from "./operator/learner.ts";
import { deleteFillerKeys, MAINTENANCE_PROCEDURES } from "./operator/maintenance.ts";
import { MEMBER_PROCEDURES } from "./operator/members.ts";
import { MISTAKES } from "./operator/mistakes.ts";
import { CATCH_UP_MS_MAX, SLOW_CATCH_UP } from "./operator/slow_catch_up.ts";
import { SLOW_READERS } from "./operator/slow_readers.ts";
import { SMALLER_HOSTS } from "./operator/smaller_hosts.ts";
import { drawPlan, type Feature, type Plan } from "./plan.ts";
import { STORE, STORE_WITH_AUTH } from "./site/application.ts";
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

/** The operator procedures that run at the end, without faults, in this order. */
const LAST_PROCEDURES = [
  FLIPPED_BIT,
  CLOCK_JUMP,
  CORRUPT_LEADER_SNAPSHOT,
  SLOW_READERS,
  LOST_LEARNER,
  SMALLER_HOSTS,
];

/** The faults, procedures, workloads and other optional parts that the plan of a run may enable. */
export const FEATURES: readonly Feature[] = [
  ...FAULTS,
  ...PROCEDURES,
  ...DISASTERS,
  ...BREACHES,
  ...LAST_PROCEDURES,
  ...OPTIONAL_WORKLOADS,
  ...FAILOVERS,
  FLEET,
  EMBEDDED,
  NODE_READS,
  SLOW_CATCH_UP,
];

/** Derives the plan of a run of whole nodes from its seed. */
export function planOf(seed: number, limits: PlanLimits = {}): Plan {
  return drawPlan(seed, FEATURES, limits);
}

/** Runs one seed. A violated invariant is returned in the report, and is not thrown. */
export async function runSeed(seed: number, options: RunOptions = {}): Promise<SeedReport> {
  const plan = planOf(seed, options);
  const world = new World(seed);
  world.trace.onLine = options.onLine ?? null;
  const application = plan.faults.includes("access") ? STORE_WITH_AUTH : STORE;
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
  readonly #longLived: LongLivedClients;
  readonly #fleet: Fleet | null;

  constructor(site: VirtualCluster) {
    this.#site = site;
    this.#world = site.world;
    this.#storm = new Storm(site, PROCEDURES);
    this.#longLived = new LongLivedClients(this.#storm.operator);
    this.#fleet = site.plan.faults.includes(FLEET.name) ? new Fleet(this.#storm.operator) : null;
  }

  async carryOut(): Promise<void> {
    const site = this.#site;
    const fleet = this.#fleet;
    await this.#storm.setUp();
    this.#longLived.start();
    fleet?.start();
    const before = await this.#runStorm("first", site.plan.stormMs);
    const prng = this.#world.prngFor("disaster");
    const disaster = prng.pick(this.#storm.planned(DISASTERS));
    const breach = site.recordsHistory ? prng.pick(this.#storm.planned(BREACHES)) : undefined;
    if (breach !== undefined && (disaster === undefined || prng.chance(0.5))) {
      if (fleet !== null) await this.#storm.finish("end of the fleet", () => fleet.end());
      this.#longLived.isBusy = true;
      return await this.#storm.finishUnderFaults(breach.name, breach.run);
    }
    if (disaster !== undefined) await this.#runDisaster(disaster, before);
    if (fleet !== null) await this.#storm.finish("end of the fleet", () => fleet.end());
    this.#longLived.end();
    for (const { name, run } of this.#storm.planned([SLOW_CATCH_UP])) {
      await this.#storm.finish(name, run, { afterMs: CATCH_UP_MS_MAX });
    }
    for (const { name, run, pausesMs = 0 } of this.#storm.planned(LAST_PROCEDURES)) {
      await this.#storm.finish(name, run, { afterMs: pausesMs });
    }
  }

  /**
   * Runs a disaster, checks the store that replaces the lost one, and runs a second fault phase on
   * it. `before` holds the lost store's entries of the keys that are written only once.
   */
  async #runDisaster(disaster: Disaster, before: readonly Entry[]): Promise<void> {
    this.#longLived.isBusy = true;
    const revision = await this.#storm.finishUnderFaults(disaster.name, disaster.run);
    await this.#storm.finish("inspection", async (job) => {
      const after = await readWrittenOnce(job);
      checkRestored(this.#world, { before, after, revision });
      // The backup may still hold the filler keys with which the `quota` procedure filled the
      // store.
      if (this.#site.begun.has("quota")) await deleteFillerKeys(job);
    });
    await this.#longLived.checkFollowing();
    this.#longLived.isBusy = false;
    this.#storm.operator.backups = [];
    await this.#runStorm("second", this.#site.plan.stormMs / 2);
  }

  /**
   * Runs a fault phase on the current store, and checks the results. Returns the entries of the
   * keys that the workloads write only once, for the comparison after a disaster.
   */
  async #runStorm(name: string, stormMs: number): Promise<readonly Entry[]> {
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
    await storm.finish("judgement", (job) => load.checkFinalState(job));
    this.answered += load.answered;
    return await storm.finish("inspection", readWrittenOnce);
  }
}
