/**
 * Bounded exhaustive search over the production Raft core: three nodes, a few terms, entries and
 * crashes, every order of everything that may happen.
 *
 * @module
 */

export { Explorer, type ExploreReport } from "./explorer.ts";
export type { Mark } from "./node_states.ts";
export { INITIAL_STATES, type StartName } from "./initial_states.ts";
