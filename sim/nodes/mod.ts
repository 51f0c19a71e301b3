/**
 * The simulator of whole nodes. It runs the production code of nodes and clients on virtual time,
 * sockets and disks, with faults and a simulated operator. `deno task sim` uses it with `--nodes`,
 * `--machine` or `--liveness`. tests/methods/whole-nodes.md describes it.
 *
 * @module
 */

export {
  CUSTOM_MACHINE_COVERAGE_MARKS,
  KV_NODE_COVERAGE_MARKS,
  LIVENESS_COVERAGE_MARKS,
} from "./rules.ts";
export type { RecordedFiles, RecordingSource } from "./recorded/recording.ts";
export { FEATURES, planOf, runSeed } from "./run.ts";
export type { RunOptions } from "./storm.ts";
export {
  FEATURES as MACHINE_FEATURES,
  planOf as machinePlanOf,
  runSeed as runMachineSeed,
} from "./program/run.ts";
export { planOf as livenessPlanOf, runSeed as runLivenessSeed } from "./liveness/run.ts";
export { SLOWNESS_FEATURES as LIVENESS_FEATURES } from "./liveness/slowness.ts";
export { describePlan, type OptionalRunFeature, type Plan } from "./plan.ts";
