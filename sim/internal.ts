/**
 * The parts of this simulator that `sim/nodes`, the simulator of whole server processes, uses too.
 * These names are not a stable API: any release may change them.
 *
 * @module
 */

export { randomExponentialMs, randomLogUniform } from "./clock/chance.ts";
export { SIMULATION_START_DATE_MS } from "./clock/clock.ts";
export { DurableBeforePromisedRule } from "./invariants/durable_promises.ts";
export { DurableTermRule } from "./invariants/durable_terms.ts";
export { OneVotePerTermRule } from "./invariants/one_vote.ts";
export { shrink, type ShrinkableSimulator } from "./run/shrink.ts";
export {
  checkAndRecordLastApplied,
  checkRecoveredAndAdoptSnapshot,
} from "./storage/check_recovered.ts";
export { type DiskWait, vfsWithLatency } from "./storage/virtual_vfs.ts";
