// Draws the plan of a run from its seed: the size and settings of the cluster, the speed of its
// hardware, and the faults that may happen. All three simulations of whole nodes (`run.ts`,
// `program/run.ts` and `liveness/run.ts`) begin with such a plan.
//
// The storm is the phase of a run in which faults and the operator's procedures begin at random
// times.

import { LIMITS } from "@raftkv/core";
import type { PlanLimits } from "@raftkv/sim";
import type { StoreMemoryLimits } from "@raftkv/server";
import { Prng } from "./world/prng.ts";

/** The cluster of one run, its settings, and what may happen to it. */
export interface Plan {
  /** The number of initial members, which bootstrap the cluster at its first start. */
  readonly founders: number;
  /** The number of members that join a single initial member before the faults begin. */
  readonly joiners: number;
  /** Whether the nodes have `--heal on`. */
  readonly heals: boolean;
  /** The value of `--snapshot-log-bytes-min`. */
  readonly snapshotLogBytes: number;
  /** The size of a log segment. Small segments let a short run rotate and compact its log. */
  readonly segmentBytes: number;
  /** A budget so small that the stores spill all that they can; null for that of a real node. */
  readonly storeMemory: StoreMemoryLimits | null;
  /** The memory for the newest log entries. In most runs it is so small that they are read back. */
  readonly logMemoryBytes: number;
  /** The value of `--history-revisions-max`; null for the default, which no run reaches. */
  readonly historyRevisions: number | null;
  /** Whether each node writes backups to a directory of its machine. */
  readonly hasBackups: boolean;
  /** Whether the nodes write backups to a bucket that they share. */
  readonly hasBucket: boolean;
  /** The value of `--backup-interval-ms` if the bucket is the only target. */
  readonly bucketIntervalMs: number;
  /** The mean one-way delay of a packet. */
  readonly latencyMs: number;
  /** The mean duration of a disk sync. */
  readonly syncMs: number;
  /** The simulated CPU time that a node spends between two readings of its clock. */
  readonly workMs: number;
  /** The mean time between two steps of the clients (`FaultPhaseClientLoad.act`) in a fault phase. */
  readonly requestMs: number;
  /** The mean time between two faults. */
  readonly faultMs: number;
  /** The mean time between the starts of two procedures. */
  readonly procedureMs: number;
  /**
   * The length of the fault phase (the storm), during which new faults and operator procedures
   * begin.
   */
  readonly stormMs: number;
  /** The names of all features that this run allows, including those that are not faults. */
  readonly faults: readonly string[];
}

/**
 * An optional part of a run, such as a fault, an operator's procedure, a disaster or a workload.
 * Each seed enables a random subset of them, as in swarm testing.
 */
export interface OptionalRunFeature {
  /** The name of the feature, as the simulator's flags `--only` and `--without` take it. */
  readonly name: string;
  /** The description of the feature in the simulator's `--help`. */
  readonly what: string;
  /** The fraction of the seeds whose plans enable the feature, from 0 to 1. */
  readonly share: number;
}

/** The feature that gives the nodes a bucket. */
export const BUCKET_FEATURE: OptionalRunFeature = {
  name: "bucket",
  what: "the nodes copy their backups and their log to a bucket",
  share: 0.35,
};

/** The name of the fault of a bucket. Only a plan with a bucket has it. */
export const BUCKET_FAULT_NAME = "bad-bucket";

/**
 * Derives the plan of a run from its seed. The limits remove features or shorten the fault phase,
 * and change none of the other choices.
 */
export function drawPlan(
  seed: number,
  features: readonly OptionalRunFeature[],
  { without = [], stormMsMax = Infinity }: PlanLimits,
): Plan {
  const prng = new Prng(seed, "plan");
  const size = prng.pick([1, 3, 3, 3, 3, 3, 3, 4, 5, 5])!;
  const founders = new Prng(seed, "growth").chance(0.3) ? 1 : size;
  // Each feature has its own generator, so adding one does not shift the other draws of a seed.
  const drawn = features.filter(({ name, share }) => new Prng(seed, name).chance(share)).map((
    { name },
  ) => name);
  const hasBucket = drawn.includes(BUCKET_FEATURE.name) && !without.includes(BUCKET_FEATURE.name);
  return {
    founders,
    joiners: size - founders,
    // Only without healing do empty members reach an election, so runs with `recover` often lack it.
    heals: prng.chance(drawn.includes("recover") ? 0.4 : 0.8),
    snapshotLogBytes: Math.round(prng.logUniform(2_000, 60_000)),
    segmentBytes: 16_384,
    storeMemory: drawStoreMemory(new Prng(seed, "store memory")),
    logMemoryBytes: new Prng(seed, "log memory").pick([
      2_000,
      4_000,
      8_000,
      LIMITS.logMemoryBytes,
    ])!,
    hasBackups: prng.chance(drawn.includes("old-disks") ? 0.8 : 0.3),
    hasBucket,
    bucketIntervalMs: new Prng(seed, "bucket interval").pick([5_000, 20_000, 3_600_000])!,
    latencyMs: prng.logUniform(0.1, 8),
    syncMs: prng.logUniform(0.2, 15),
    workMs: prng.logUniform(0.002, 0.2),
    requestMs: prng.logUniform(60, 300),
    faultMs: prng.logUniform(1_000, 6_000),
    procedureMs: prng.logUniform(1_500, 5_000),
    stormMs: Math.min(stormMsMax, Math.round(prng.between(12_000, 30_000))),
    faults: drawn.filter((name) =>
      !without.includes(name) && (hasBucket || name !== BUCKET_FAULT_NAME)
    ),
    historyRevisions: prng.chance(0.2) ? 40 : null,
  };
}

function drawStoreMemory(prng: Prng): StoreMemoryLimits | null {
  if (prng.chance(0.2)) return null;
  return { budgetBytes: prng.between(0, 16_384), slackBytes: prng.logUniform(4_096, 4_194_304) };
}

/** Describes a plan in one line, for the report of a run. */
export function describePlan(plan: Plan): string {
  return [
    `${plan.founders + plan.joiners} nodes`,
    ...plan.joiners > 0 ? ["grown from one"] : [],
    plan.heals ? "healing" : "heal off",
    ...plan.hasBackups ? ["scheduled backups"] : [],
    ...plan.historyRevisions === null ? [] : ["short history"],
    ...plan.logMemoryBytes < LIMITS.logMemoryBytes
      ? [`${plan.logMemoryBytes} bytes of log in memory`]
      : [],
    plan.faults.join(" ") || "no faults",
  ].join(", ");
}
