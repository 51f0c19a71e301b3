// Runs one seed of `deno task sim --nodes`: real nodes of the key-value store, with real clients.
//
// 0. Some runs begin with the directories of an earlier release, and have faults while the leader
//    raises their version (`recorded/rise.ts`).
// 1. The cluster goes through a storm, in which faults and the operator's procedures begin at
//    random times. The faults then end, and the clients' results are compared with the final state.
// 2. A disaster may destroy the store. The operator restores or recovers it, and the new store goes
//    through a second storm.
// 3. Procedures that need a cluster without faults come last.
//
// A breach may take the place of steps 2 and 3. It is an operator's mistake that breaks Raft's
// assumptions, such as starting a node on an old copy of its disk, so the run ends after it.

import type { PlanLimits, SeedReport } from "@raftkv/sim";
import {
  checkRestoredEntriesMatch,
  checkRevisionAndVotersAgree,
  listWriteOnceEntries,
} from "./checks/agreement.ts";
import { CLOCK_JUMP_PROCEDURE } from "./checks/clocks.ts";
import { checkLogFollows, UPLOAD_RESUMES_MS_MAX } from "./operator/log_follows.ts";
import { checkViewsAreReleased } from "./checks/views.ts";
import { EMBEDDED_CLIENT_FEATURE } from "./clients/embedded.ts";
import { FAILOVER_FEATURES, startOneCallKindClients } from "./clients/failover.ts";
import { SERVICE_FLEET_FEATURE, ServiceFleet } from "./clients/fleet.ts";
import { OPTIONAL_WORKLOADS, VirtualLoad } from "./clients/load.ts";
import { LongLivedClients } from "./clients/long_lived.ts";
import { READ_EVERY_NODE_FEATURE } from "./clients/node_reads.ts";
import type { Entry } from "./clients/store_client.ts";
import { FAULTS } from "./faults.ts";
import { CORRUPT_DISK_PROCEDURE, CORRUPT_SNAPSHOT_PROCEDURE } from "./operator/damage.ts";
import { type Disaster, DISASTERS } from "./operator/disasters.ts";
import { ASSUMPTION_BREAKING_MISTAKES } from "./operator/breaches.ts";
import { BULK_PROCEDURES } from "./operator/bulk_changes.ts";
import { MEMORY_BIT_FLIP_PROCEDURE } from "./operator/flipped_bit.ts";
import { HUNG_OPERATION_PROCEDURE } from "./operator/hung_operation.ts";
import { REPLACE_LEARNER_PROCEDURE } from "./operator/learner.ts";
import { deleteFillerKeys, MAINTENANCE_PROCEDURES } from "./operator/maintenance.ts";
import { MEMBER_PROCEDURES } from "./operator/members.ts";
import { SINGLE_MEMBER_MISTAKES } from "./operator/mistakes.ts";
import { CATCH_UP_EXTRA_MS_MAX, SLOW_CATCH_UP_PROCEDURE } from "./operator/slow_catch_up.ts";
import { SLOW_READERS_PROCEDURE } from "./operator/slow_readers.ts";
import { SMALLER_HOSTS_PROCEDURE } from "./operator/smaller_hosts.ts";
import { SPILLED_READS_PROCEDURE } from "./operator/spilled_reads.ts";
import { BUCKET_FEATURE, drawPlan, type OptionalRunFeature, type Plan } from "./plan.ts";
import { openRecording, type Recording, type RecordingSource } from "./recorded/recording.ts";
import { OLD_DIRECTORIES_FEATURE, Rise } from "./recorded/rise.ts";
import { KV_STORE_APPLICATION, KV_STORE_APPLICATION_WITH_AUTH } from "./site/application.ts";
import { VirtualCluster } from "./site/virtual_cluster.ts";
import { buildSeedReport, type RunOptions, Storm } from "./storm.ts";
import { Prng } from "./world/prng.ts";
import { World } from "./world/world.ts";

const FAULT_PHASE_PROCEDURES = [
  ...MEMBER_PROCEDURES,
  ...MAINTENANCE_PROCEDURES,
  ...BULK_PROCEDURES,
  ...SINGLE_MEMBER_MISTAKES,
  CORRUPT_DISK_PROCEDURE,
];

/** The operator procedures that run at the end, without faults, in this order. */
const AFTER_FAULTS_PROCEDURES = [
  MEMORY_BIT_FLIP_PROCEDURE,
  CLOCK_JUMP_PROCEDURE,
  CORRUPT_SNAPSHOT_PROCEDURE,
  SLOW_READERS_PROCEDURE,
  SPILLED_READS_PROCEDURE,
  HUNG_OPERATION_PROCEDURE,
  REPLACE_LEARNER_PROCEDURE,
  SMALLER_HOSTS_PROCEDURE,
];

/** The faults, procedures, workloads and other optional parts that the plan of a run may enable. */
export const FEATURES: readonly OptionalRunFeature[] = [
  ...FAULTS,
  ...FAULT_PHASE_PROCEDURES,
  ...DISASTERS,
  ...ASSUMPTION_BREAKING_MISTAKES,
  ...AFTER_FAULTS_PROCEDURES,
  ...OPTIONAL_WORKLOADS,
  ...FAILOVER_FEATURES,
  SERVICE_FLEET_FEATURE,
  EMBEDDED_CLIENT_FEATURE,
  READ_EVERY_NODE_FEATURE,
  SLOW_CATCH_UP_PROCEDURE,
  OLD_DIRECTORIES_FEATURE,
  BUCKET_FEATURE,
];

/** Derives the plan of a run of whole nodes from its seed. */
export function planOf(seed: number, limits: PlanLimits = {}): Plan {
  const plan = drawPlan(seed, FEATURES, limits);
  // Every recorded cluster has three members. The limits must not change the size.
  const isRecorded = drawPlan(seed, FEATURES, {}).faults.includes(OLD_DIRECTORIES_FEATURE.name);
  return isRecorded ? { ...plan, founders: 3, joiners: 0 } : plan;
}

/** The time between the last recorded entry and the start of a run. */
const DOWNTIME_MS = 60_000;

/**
 * Runs one seed. A violated invariant is returned in the report, and is not thrown.
 *
 * @param options.recordings The clusters of which a run with `old-directories` chooses one.
 */
export async function runSeed(
  seed: number,
  options: RunOptions & { readonly recordings: readonly RecordingSource[] },
): Promise<SeedReport> {
  const plan = planOf(seed, options);
  const recording = plan.faults.includes(OLD_DIRECTORIES_FEATURE.name)
    ? await openRecording(new Prng(seed, "recording").pick(options.recordings)!)
    : undefined;
  const world = new World(seed, recording && recording.entries.at(-1)!.timeMs + DOWNTIME_MS);
  world.trace.onLine = options.onLine ?? null;
  // Most recorded stores require tokens.
  const application = plan.faults.includes("access") || recording !== undefined
    ? KV_STORE_APPLICATION_WITH_AUTH
    : KV_STORE_APPLICATION;
  const site = new VirtualCluster(world, plan, application);
  const run = new Run(site, recording);
  await world.run(async () => {
    await run.carryOut();
    await site.targets.audit();
  });
  const report = buildSeedReport(world, { seed, plan, answered: run.answered });
  return recording === undefined
    ? report
    : { ...report, plan: `${report.plan} (${recording.name})` };
}

class Run {
  /** The number of steps of the workloads that have succeeded. */
  answered = 0;
  readonly #site: VirtualCluster;
  readonly #world: World;
  readonly #storm: Storm;
  readonly #longLived: LongLivedClients;
  readonly #fleet: ServiceFleet | null;
  readonly #rise: Rise | null;

  constructor(site: VirtualCluster, recording: Recording | undefined) {
    this.#site = site;
    this.#world = site.world;
    this.#storm = new Storm(site, FAULT_PHASE_PROCEDURES);
    this.#rise = recording === undefined ? null : new Rise(this.#storm, recording);
    this.#longLived = new LongLivedClients(this.#storm.operator);
    this.#fleet = site.plan.faults.includes(SERVICE_FLEET_FEATURE.name)
      ? new ServiceFleet(this.#storm.operator)
      : null;
  }

  async carryOut(): Promise<void> {
    const site = this.#site;
    const fleet = this.#fleet;
    const load = new VirtualLoad(site, "first");
    if (this.#rise === null) await this.#storm.setUp();
    else await this.#rise.run(load);
    this.#longLived.start();
    fleet?.start();
    const before = await this.#runStorm(load, site.plan.stormMs);
    await this.#rise?.checker.checkMembers();
    const prng = this.#world.prngFor("disaster");
    const disaster = prng.pick(this.#storm.planned(DISASTERS));
    const breach = prng.pick(this.#storm.planned(ASSUMPTION_BREAKING_MISTAKES));
    if (breach !== undefined && (disaster === undefined || prng.chance(0.5))) {
      if (fleet !== null) await this.#storm.finish("end of the fleet", () => fleet.end());
      this.#longLived.isBusy = true;
      return await this.#storm.finishUnderFaults(breach.name, breach.run);
    }
    if (disaster !== undefined) await this.#runDisaster(disaster, before);
    if (fleet !== null) await this.#storm.finish("end of the fleet", () => fleet.end());
    this.#longLived.end();
    for (const { name, run } of this.#storm.planned([SLOW_CATCH_UP_PROCEDURE])) {
      await this.#storm.finish(name, run, { afterMs: CATCH_UP_EXTRA_MS_MAX });
    }
    for (const { name, run, pausesMs = 0 } of this.#storm.planned(AFTER_FAULTS_PROCEDURES)) {
      await this.#storm.finish(name, run, { afterMs: pausesMs });
    }
    await checkViewsAreReleased(site);
  }

  /**
   * Runs a disaster, checks the store that replaces the lost one, and runs a second fault phase on
   * it. `before` holds the lost store's entries of the keys that are written only once.
   */
  async #runDisaster(disaster: Disaster, before: readonly Entry[]): Promise<void> {
    this.#longLived.isBusy = true;
    const revision = await this.#storm.finishUnderFaults(disaster.name, disaster.run);
    await this.#storm.finish("inspection", async (job) => {
      const after = await listWriteOnceEntries(job);
      checkRestoredEntriesMatch(this.#world, { before, after, revision });
      // The backup may still hold the filler keys with which the `quota` procedure filled the
      // store.
      if (this.#site.begun.has("quota")) await deleteFillerKeys(job);
    });
    await this.#longLived.checkFollowing();
    this.#longLived.isBusy = false;
    this.#storm.operator.backups = [];
    await this.#runStorm(new VirtualLoad(this.#site, "second"), this.#site.plan.stormMs / 2);
  }

  /**
   * Runs a fault phase on the current store, and checks the results. Returns the entries of the
   * keys that the workloads write only once, for the comparison after a disaster.
   */
  async #runStorm(load: VirtualLoad, stormMs: number): Promise<readonly Entry[]> {
    const site = this.#site;
    const storm = this.#storm;
    const { name } = load;
    storm.operator.acknowledgedRevision = () => load.ledger.revision;
    await storm.finish("preparation", (job) => load.prepare(job));
    const hasSpecialists = name === "first" && storm.planned(FAILOVER_FEATURES).length > 0;
    const checkFailover = hasSpecialists ? await startOneCallKindClients(storm, load) : null;
    await storm.run(load, { name, stormMs });
    load.end();
    await checkFailover?.();
    if (this.#fleet !== null) await storm.finish("fleet", () => this.#fleet!.check());
    await checkRevisionAndVotersAgree(site);
    await storm.finish("judgement", (job) => load.checkFinalState(job));
    await storm.finish("upload", checkLogFollows, { afterMs: UPLOAD_RESUMES_MS_MAX });
    this.answered += load.answered;
    return await storm.finish("inspection", listWriteOnceEntries);
  }
}
