/**
 * The parts of this simulator that `sim/nodes`, the simulator of whole server processes, uses too.
 * These names are not a stable API: any release may change them.
 *
 * @module
 */

export { logUniform, randomExponentialMs } from "./clock/chance.ts";
export { WALL_AT_START_MS } from "./clock/clock.ts";
export { DurablePromises } from "./invariants/durable_promises.ts";
export { DurableTerms } from "./invariants/durable_terms.ts";
export { OneVote } from "./invariants/one_vote.ts";
export { shrink, type Shrinkable } from "./run/shrink.ts";
export { checkLastApplied, checkRecovered } from "./storage/check_recovered.ts";
export { type DiskWait, virtualVfs } from "./storage/virtual_vfs.ts";
