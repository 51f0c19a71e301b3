/**
 * The parts that the simulator of whole nodes shares with this one. These names are outside the promise
 * of compatibility: any release may change them.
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
