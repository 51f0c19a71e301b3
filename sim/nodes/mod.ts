/**
 * The simulator of whole nodes: `startNode` and the real clients on virtual time, sockets and disks, with
 * faults and an operator. docs/internals/testing.md describes it.
 *
 * @module
 */

export { MARKS } from "./rules.ts";
export { HAPPENINGS, planOf, type RunOptions, runSeed } from "./run.ts";
export type { Happening, Plan } from "./plan.ts";
