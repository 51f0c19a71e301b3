// The simulators that `deno task sim` runs.

import {
  describePlan,
  FAULT_CLASSES,
  KV,
  type PlanLimits,
  planOf,
  runSeed,
  type SeedReport,
  type ShrinkableSimulator,
  WORLD_MARKS,
} from "@raftkv/sim";
import * as nodes from "@raftkv/sim-nodes";
import { RECORDINGS } from "./recordings.ts";

/** A simulator, as the task sees it. */
export interface Simulator extends ShrinkableSimulator {
  /** The classes of faults that `--without` and `--only` take. */
  readonly faults: readonly { readonly name: string; readonly what: string }[];
  /** The situations that a large batch must reach. */
  readonly marks: readonly string[];
  /** The least average number of answered requests in a run of a large batch. */
  readonly answeredMeanMin: number;
  /** Returns the plan of a seed in one line. */
  describePlan(seed: number): string;
  /** Runs a seed, and gives each event to `onLine`. */
  runSeed(
    seed: number,
    options: PlanLimits & { readonly onLine?: (line: string) => void },
  ): Promise<SeedReport>;
}

/** The name of a simulator. */
export type SimulatorName = "replicas" | "nodes" | "machine" | "liveness";

/** The simulators. */
export const SIMULATORS: Readonly<Record<SimulatorName, Simulator>> = {
  replicas: {
    faults: FAULT_CLASSES,
    marks: [...WORLD_MARKS, ...KV.marks],
    answeredMeanMin: 100,
    planOf,
    describePlan: (seed) => describePlan(planOf(seed)),
    runSeed: (seed, options) => runSeed(seed, { workload: KV, ...options }),
  },
  nodes: {
    faults: nodes.FEATURES,
    marks: nodes.KV_NODE_COVERAGE_MARKS,
    answeredMeanMin: 50,
    planOf: nodes.planOf,
    describePlan: (seed) => nodes.describePlan(nodes.planOf(seed)),
    runSeed: (seed, options) => nodes.runSeed(seed, { ...options, recordings: RECORDINGS }),
  },
  machine: {
    faults: nodes.MACHINE_FEATURES,
    marks: nodes.CUSTOM_MACHINE_COVERAGE_MARKS,
    answeredMeanMin: 30,
    planOf: nodes.machinePlanOf,
    describePlan: (seed) => nodes.describePlan(nodes.machinePlanOf(seed)),
    runSeed: nodes.runMachineSeed,
  },
  liveness: {
    faults: nodes.LIVENESS_FEATURES,
    marks: nodes.LIVENESS_COVERAGE_MARKS,
    answeredMeanMin: 50,
    planOf: nodes.livenessPlanOf,
    describePlan: (seed) => nodes.describePlan(nodes.livenessPlanOf(seed)),
    runSeed: nodes.runLivenessSeed,
  },
};
