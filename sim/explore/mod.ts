/**
 * Bounded exhaustive search over the production Raft core: three nodes, a few terms, entries and
 * crashes, every order of everything that may happen.
 *
 * @module
 */

export { type ExploreOptions, Explorer, type ExploreReport, type Violation } from "./explorer.ts";
export type { Mark } from "./node_states.ts";
export { RuleBroken } from "./rule_broken.ts";
export { INITIAL_STATES, type StartName } from "./initial_states.ts";
export type { Bounds } from "./cluster_model.ts";

// Earlier names. Programs that use them keep working.
export {
  /** @deprecated Renamed to {@linkcode INITIAL_STATES}. */
  INITIAL_STATES as STARTS,
} from "./initial_states.ts";
