// The plan of a run, drawn from its seed before the first event: the cluster, its clocks and
// windows, the faults and their duration.

import { pcg32 } from "@raftkv/core";
import {
  ADAPTIVE_TIMING,
  DEFAULT_FLOW_CONTROL,
  DEFAULT_TIMING,
  DEFERRING_FLOW_CONTROL,
  type FlowControlOptions,
  type RaftTiming,
} from "@raftkv/core/raft";
import { logUniform } from "../clock/chance.ts";
import { RUN_TWICE, SET_BACK } from "../faults/directory_faults.ts";
import { DISK_FAULTS, FAILED_SYNC } from "../faults/disk_faults.ts";
import { DRAWN_APART, FAULT_CLASSES } from "../faults/faults.ts";
import { UPGRADE } from "../faults/upgrade.ts";
import { WRONG_CLOCK } from "../faults/wrong_clock.ts";

/** The choices that a seed makes before its run begins. */
export interface Plan {
  /** The seed. */
  readonly seed: number;
  /** Number of voters at first. */
  readonly size: number;
  /** Heartbeats and timeouts. */
  readonly timing: RaftTiming;
  /** Bounds of unacknowledged messages. */
  readonly windows: FlowControlOptions;
  /** Applied bytes of log after which a snapshot is due. */
  readonly snapshotLogBytesMin: number;
  /** Size of a snapshot's chunks. */
  readonly snapshotChunkBytes: number;
  /** Size of a log segment, if the run uses the production store over files. */
  readonly segmentBytesMax: number | undefined;
  /** The classes of faults that happen, by name. */
  readonly faults: readonly string[];
  /** Duration of the faults, in milliseconds. */
  readonly stormMs: number;
  /** Mean time between two client requests, in milliseconds. */
  readonly actMsMean: number;
  /** Whether clients draw sizes up to the limits. */
  readonly isHeavy: boolean;
  /** The memory of the nodes: without a quota, with one that is never reached, or with a small one. */
  readonly quota: "none" | "ample" | "tight";
}

/** Parts of a plan to leave out or cut short. */
export interface PlanLimits {
  /** Classes of faults that must not happen. */
  readonly without?: readonly string[];
  /** Longest time with faults, in milliseconds. */
  readonly stormMsMax?: number;
}

/**
 * The shares of runs on the production store, which costs half as much again. The share is high for
 * runs with faults of files, which only that store can have.
 */
const FILES_SHARES = { failing: 0.5, sound: 0.05 };

/** One seed in so many is heavy. Such a run costs as much as several others. */
const HEAVY_SEEDS = 12;

/** In how many of the runs on files syncs fail. */
const FAILED_SYNC_SHARE = 0.3;

/** In how many runs each fault of copied or lost directories happens. */
const COPIED_DIRECTORY_SHARE = 0.1;

/** In how many runs system clocks are wrong, and in how many the nodes are upgraded. */
const CLOCK_AND_UPGRADE_SHARE = 0.3;

/** The smallest quota of a node. */
const QUOTA_BYTES = { ample: 1 << 30, tight: 32_000 };

/**
 * Windows of one entry per message and two messages in flight, so that logs are repaired entry by
 * entry. A leader that cannot commit refuses commands after about a dozen.
 */
const NARROW_WINDOWS: FlowControlOptions = {
  ...DEFAULT_FLOW_CONTROL,
  inFlightMessagesMax: 2,
  appendBytesMax: 1,
  uncommittedBytesMax: 2_000,
};

/** Timeouts near the delays of the network: elections all the time. */
const SHORT_TIMEOUTS: RaftTiming = {
  heartbeatMs: 20,
  electionTimeoutMsMin: 100,
  electionTimeoutMsMax: 250,
};

/**
 * Returns the timing with lease reads. Clocks that do not drift need no margin. Clocks with rates
 * between 0.9 and 1.1 drift apart by less than a quarter.
 */
function withLeases(timing: RaftTiming, clocksRunApart: boolean): RaftTiming {
  return { ...timing, leaseDriftMs: clocksRunApart ? timing.electionTimeoutMsMin / 4 : 1 };
}

/** The timing of a wide-area network, with which less happens in the same time. */
const PATIENT_TIMING: RaftTiming = {
  heartbeatMs: 300,
  electionTimeoutMsMin: 1_500,
  electionTimeoutMsMax: 3_000,
};

const PACES = [
  ADAPTIVE_TIMING,
  ADAPTIVE_TIMING,
  ADAPTIVE_TIMING,
  DEFAULT_TIMING,
  PATIENT_TIMING,
  PATIENT_TIMING,
  SHORT_TIMEOUTS,
];

/** Draws the plan of a seed. */
export function planOf(seed: number, limits: PlanLimits = {}): Plan {
  const random = pcg32(2 * seed + 1);
  const either = <T>(...choices: T[]) => choices[Math.floor(random() * choices.length)] as T;
  const size = either(1, 2, 3, 3, 3, 3, 4, 5, 5, 5, 6, 7);
  const pace = either(...PACES);
  // Some runs are calm except for one or two faults, some have nearly all.
  const share = either(0.05, 0.1, 0.2, 0.2, 0.35, 0.35, 0.5, 0.8);
  const drawn = FAULT_CLASSES.filter((each) => !DRAWN_APART.has(each) && random() < share)
    .map(({ name }) => name);
  const filesFail = DISK_FAULTS.some(({ name }) => drawn.includes(name));
  const filesShare = filesFail ? FILES_SHARES.failing : FILES_SHARES.sound;
  const calm = Math.round(logUniform(random, { least: 25_000, most: 400_000 }));
  const plan = {
    seed,
    size,
    timing: either(true, false) ? withLeases(pace, drawn.includes("clock_rate")) : pace,
    windows: either(DEFERRING_FLOW_CONTROL, DEFERRING_FLOW_CONTROL, NARROW_WINDOWS),
    snapshotLogBytesMin: either(600, 4_000, 30_000, 1 << 20),
    snapshotChunkBytes: either(100, 1_000, 1 << 20),
    segmentBytesMax: random() < filesShare ? either(1_000, 4_000, 32_000) : undefined,
    // With short heartbeats as much happens in less time.
    stormMs: pace === SHORT_TIMEOUTS ? Math.round(calm / 4) : calm,
    actMsMean: logUniform(random, { least: 110, most: 2_750 }),
  };
  const apart = pcg32(2 * seed);
  const failsSyncs = apart() < FAILED_SYNC_SHARE && plan.segmentBytesMax !== undefined;
  if (failsSyncs) drawn.push(FAILED_SYNC.name);
  for (const { name } of [SET_BACK, RUN_TWICE]) {
    if (apart() < COPIED_DIRECTORY_SHARE) drawn.push(name);
  }
  for (const { name } of [WRONG_CLOCK, UPGRADE]) {
    if (random() < CLOCK_AND_UPGRADE_SHARE) drawn.push(name);
  }
  const { without = [], stormMsMax = Infinity } = limits;
  const isHeavy = seed % HEAVY_SEEDS === 0;
  const sized = isHeavy ? { ...plan, ...heavyPartsOf(plan) } : plan;
  return {
    ...sized,
    isHeavy,
    quota: either("none", "none", "none", "ample", "ample", isHeavy ? "ample" : "tight"),
    faults: drawn.filter((name) => !without.includes(name)),
    stormMs: Math.min(sized.stormMs, stormMsMax),
  };
}

/** Returns a short and busy time of faults, and snapshots and files that suit megabytes of state. */
function heavyPartsOf(plan: Omit<Plan, "faults" | "isHeavy" | "quota">) {
  return {
    stormMs: Math.min(plan.stormMs, 20_000),
    actMsMean: 80,
    snapshotLogBytesMin: 1 << 20,
    snapshotChunkBytes: Math.max(plan.snapshotChunkBytes, 1 << 18),
    segmentBytesMax: plan.segmentBytesMax && plan.segmentBytesMax * 100,
  };
}

/** Returns the quota of a node by its place among all. Neighbours have different ones. */
export function quotaOf({ quota, seed }: Plan, place: number): { readonly quotaBytes?: number } {
  return quota === "none" ? {} : { quotaBytes: QUOTA_BYTES[quota] * (1 + (seed + place) % 3) };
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
    ...(windows === NARROW_WINDOWS ? ["narrow windows"] : []),
    ...(segmentBytesMax === undefined ? [] : [`files of ${segmentBytesMax} bytes`]),
    `snapshot each ${snapshotLogBytesMin} bytes`,
    faults.length === 0 ? "no faults" : faults.join(" "),
  ];
  return parts.join(", ");
}
