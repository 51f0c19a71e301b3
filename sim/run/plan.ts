// Turns a seed into the plan of a run: the size and settings of the cluster, the fault classes, and
// the duration of the faults. `runSeed` draws the plan before the first event. Shrinking passes
// `PlanLimits` to rerun a failing seed with fewer faults or for a shorter time.

import { pcg32 } from "@raftkv/core";
import {
  ADAPTIVE_TIMING,
  DEFAULT_FLOW_CONTROL,
  DEFAULT_TIMING,
  DEFERRING_FLOW_CONTROL,
  type FlowControlOptions,
  type RaftTiming,
} from "@raftkv/core/raft";
import { randomLogUniform } from "../clock/chance.ts";
import { DIRECTORY_ROLLBACK_FAULT, DUPLICATE_PROCESS_FAULT } from "../faults/directory_faults.ts";
import { BAD_READ_FAULT, DISK_FAULTS, FAILED_SYNC_FAULT } from "../faults/disk_faults.ts";
import { FAULT_CLASSES, SEPARATELY_CHOSEN_FAULTS } from "../faults/faults.ts";
import { WRONG_CLOCK_FAULT } from "../faults/wrong_clock.ts";

/**
 * The settings and faults of one simulated run, which are derived from its seed before it begins.
 */
export interface Plan {
  /** The seed from which the plan was derived. */
  readonly seed: number;
  /** The initial number of voters. */
  readonly size: number;
  /** The nodes' heartbeat interval and election timeouts. */
  readonly timing: RaftTiming;
  /** The limits of flow control, such as the number of unacknowledged messages. */
  readonly windows: FlowControlOptions;
  /**
   * The usual distance between two snapshots of a small state, in bytes of applied log. A node
   * takes each one up to a quarter earlier, at random.
   */
  readonly snapshotLogBytesMin: number;
  /** The memory for the newest log entries of a node, in bytes; undefined for that of production. */
  readonly logMemoryBytes: number | undefined;
  /** The largest snapshot chunk that a node sends in one message, in bytes. */
  readonly snapshotChunkBytes: number;
  /** The size of a log segment in bytes; undefined if the run uses the storage model, not files. */
  readonly segmentBytesMax: number | undefined;
  /** The names of the fault classes that the run injects. */
  readonly faults: readonly string[];
  /** How long the run injects faults, in milliseconds of virtual time. */
  readonly stormMs: number;
  /** Mean time between two turns in which a client may act, in milliseconds. */
  readonly actMsMean: number;
  /** Whether clients send large requests, up to the size limits of the store. */
  readonly isHeavy: boolean;
  /** The nodes' memory quota: none, one that clients never reach, or one that they fill. */
  readonly quota: "none" | "ample" | "tight";
}

/**
 * Restrictions on the plan of a run, with which a failing seed can be repeated in a simpler form.
 */
export interface PlanLimits {
  /** The names of fault classes that the run must not inject. */
  readonly without?: readonly string[];
  /** The longest time for which the run may inject faults, in milliseconds of virtual time. */
  readonly stormMsMax?: number;
}

/**
 * The fraction of runs that use the production store, which makes a run about 50 % slower.
 * `failing` applies to plans with disk faults, since most of those need that store. `sound` applies
 * to the other plans.
 */
const FILE_STORAGE_PROBABILITIES = { failing: 0.5, sound: 0.05 };

/** One in this many seeds sends large requests. Such a run takes as long as several others. */
const SEEDS_PER_LARGE_REQUEST_RUN = 12;

/** The share of the runs on the production store in which syncs fail. */
const FAILED_SYNC_PROBABILITY = 0.3;

/**
 * The probability that a run has the fault `set_back` (a rolled-back data directory). `run_twice`
 * (a second process on a copy of the directory) is chosen independently, with the same probability.
 */
const DIRECTORY_FAULT_PROBABILITY = 0.1;

/** The probability that a run has the fault `wrong_clock`. */
const WRONG_CLOCK_PROBABILITY = 0.3;

/** The memory for a node's newest log entries. It is mostly so small that they must be read back. */
const LOG_MEMORY_CHOICES = [1_000, 3_000, 3_000, 8_000, undefined];

/** The probability that a run with such a small memory has the fault `bad_read`. */
const BAD_READ_PROBABILITY = 0.4;

/** The smallest memory quota of a node. `memoryQuotaOfNode` multiplies it by 1, 2 or 3. */
const NODE_QUOTA_BYTES_MIN = { ample: 1 << 30, tight: 32_000 };

/**
 * Flow control with one entry per message and two messages in flight, so that logs are repaired
 * entry by entry. A leader that cannot commit refuses further commands after about a dozen.
 */
const NARROW_FLOW_CONTROL: FlowControlOptions = {
  ...DEFAULT_FLOW_CONTROL,
  inFlightMessagesMax: 2,
  appendBytesMax: 1,
  uncommittedBytesMax: 2_000,
};

/** Timeouts that are close to the delays of the network, so that elections are frequent. */
const SHORT_TIMEOUTS: RaftTiming = {
  heartbeatMs: 20,
  electionTimeoutMsMin: 100,
  electionTimeoutMsMax: 250,
};

/**
 * Returns the timing with lease reads enabled. Clocks that do not drift get the minimal margin of 1
 * ms. Clocks with rates between 0.9 and 1.1 drift apart by less than a quarter of a timeout.
 */
function withLeaseReads(timing: RaftTiming, clocksRunApart: boolean): RaftTiming {
  return { ...timing, leaseDriftMs: clocksRunApart ? timing.electionTimeoutMsMin / 4 : 1 };
}

/** The timing of a wide-area network. It causes fewer events per virtual second. */
const WIDE_AREA_TIMING: RaftTiming = {
  heartbeatMs: 300,
  electionTimeoutMsMin: 1_500,
  electionTimeoutMsMax: 3_000,
};

const TIMING_CHOICES = [
  ADAPTIVE_TIMING,
  ADAPTIVE_TIMING,
  ADAPTIVE_TIMING,
  DEFAULT_TIMING,
  WIDE_AREA_TIMING,
  WIDE_AREA_TIMING,
  SHORT_TIMEOUTS,
];

/** Derives the plan of a run from its seed: the cluster's size and settings, and the faults. */
export function planOf(seed: number, limits: PlanLimits = {}): Plan {
  const random = pcg32(2 * seed + 1);
  const either = <T>(...choices: T[]) => choices[Math.floor(random() * choices.length)] as T;
  const size = either(1, 2, 3, 3, 3, 3, 4, 5, 5, 5, 6, 7);
  const pace = either(...TIMING_CHOICES);
  // The probability of each fault class. Some runs get only one or two classes, others nearly all.
  const share = either(0.05, 0.1, 0.2, 0.2, 0.35, 0.35, 0.5, 0.8);
  const drawn = FAULT_CLASSES.filter((each) =>
    !SEPARATELY_CHOSEN_FAULTS.has(each) && random() < share
  )
    .map(({ name }) => name);
  const filesFail = DISK_FAULTS.some(({ name }) => drawn.includes(name));
  const filesShare = filesFail
    ? FILE_STORAGE_PROBABILITIES.failing
    : FILE_STORAGE_PROBABILITIES.sound;
  const calm = Math.round(randomLogUniform(random, { least: 25_000, most: 400_000 }));
  const plan = {
    seed,
    size,
    timing: either(true, false) ? withLeaseReads(pace, drawn.includes("clock_rate")) : pace,
    windows: either(DEFERRING_FLOW_CONTROL, DEFERRING_FLOW_CONTROL, NARROW_FLOW_CONTROL),
    snapshotLogBytesMin: either(600, 4_000, 30_000, 1 << 20),
    snapshotChunkBytes: either(100, 1_000, 1 << 20),
    segmentBytesMax: random() < filesShare ? either(1_000, 4_000, 32_000) : undefined,
    // Short timeouts cause as many events in a quarter of the time.
    stormMs: pace === SHORT_TIMEOUTS ? Math.round(calm / 4) : calm,
    actMsMean: randomLogUniform(random, { least: 110, most: 2_750 }),
  };
  const apart = pcg32(2 * seed);
  const failsSyncs = apart() < FAILED_SYNC_PROBABILITY && plan.segmentBytesMax !== undefined;
  if (failsSyncs) drawn.push(FAILED_SYNC_FAULT.name);
  for (const { name } of [DIRECTORY_ROLLBACK_FAULT, DUPLICATE_PROCESS_FAULT]) {
    if (apart() < DIRECTORY_FAULT_PROBABILITY) drawn.push(name);
  }
  if (random() < WRONG_CLOCK_PROBABILITY) drawn.push(WRONG_CLOCK_FAULT.name);
  const logMemoryBytes = LOG_MEMORY_CHOICES[Math.floor(apart() * LOG_MEMORY_CHOICES.length)];
  if (logMemoryBytes !== undefined && apart() < BAD_READ_PROBABILITY) {
    drawn.push(BAD_READ_FAULT.name);
  }
  const { without = [], stormMsMax = Infinity } = limits;
  const isHeavy = seed % SEEDS_PER_LARGE_REQUEST_RUN === 0;
  const sized = isHeavy ? { ...plan, ...largeRequestPlanOverrides(plan) } : plan;
  return {
    ...sized,
    logMemoryBytes,
    isHeavy,
    quota: either("none", "none", "none", "ample", "ample", isHeavy ? "ample" : "tight"),
    faults: drawn.filter((name) => !without.includes(name)),
    stormMs: Math.min(sized.stormMs, stormMsMax),
  };
}

/**
 * Returns the settings that differ in a run with large requests: a short fault phase, frequent
 * requests, and snapshots and segments that suit megabytes of state.
 */
function largeRequestPlanOverrides(
  plan: Omit<Plan, "faults" | "isHeavy" | "quota" | "logMemoryBytes">,
) {
  return {
    stormMs: Math.min(plan.stormMs, 20_000),
    actMsMean: 80,
    snapshotLogBytesMin: 1 << 20,
    snapshotChunkBytes: Math.max(plan.snapshotChunkBytes, 1 << 18),
    segmentBytesMax: plan.segmentBytesMax && plan.segmentBytesMax * 100,
  };
}

/**
 * Returns the memory quota of the node that was added at position `place`, counted from 0.
 * Consecutive nodes get different quotas.
 */
export function memoryQuotaOfNode(
  { quota, seed }: Plan,
  place: number,
): { readonly quotaBytes?: number } {
  return quota === "none"
    ? {}
    : { quotaBytes: NODE_QUOTA_BYTES_MIN[quota] * (1 + (seed + place) % 3) };
}

/** Describes a plan in one line. */
export function describePlan(plan: Plan): string {
  const { size, timing, windows, snapshotLogBytesMin, segmentBytesMax, faults, stormMs } = plan;
  const parts = [
    `${size} node${size === 1 ? "" : "s"}`,
    `${(stormMs / 1_000).toFixed(0)} s`,
    `election ${timing.electionTimeoutMsMin} ms`,
    ...(timing.suspicionMsMin === undefined ? [] : [`suspicion ${timing.suspicionMsMin} ms`]),
    ...(timing.leaseDriftMs === undefined ? [] : ["lease reads"]),
    ...(plan.isHeavy ? ["heavy"] : []),
    ...(plan.quota === "none" ? [] : [`${plan.quota} quota`]),
    ...(windows.deferralMsMax === undefined ? [] : ["deferred messages"]),
    ...(windows === NARROW_FLOW_CONTROL ? ["narrow windows"] : []),
    ...(segmentBytesMax === undefined ? [] : [`files of ${segmentBytesMax} bytes`]),
    `snapshot each ${snapshotLogBytesMin} bytes`,
    ...(plan.logMemoryBytes === undefined ? [] : [`${plan.logMemoryBytes} bytes of log in memory`]),
    faults.length === 0 ? "no faults" : faults.join(" "),
  ];
  return parts.join(", ");
}
