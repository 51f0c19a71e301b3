/**
 * Earlier names of what this package exports. Programs that use them keep working.
 *
 * @module
 */
export {
  /** @deprecated Renamed to {@linkcode ExitStatus}. */
  type ExitStatus as ChildEnd,
} from "./commands/cluster/child.ts";
export {
  /** @deprecated Renamed to {@linkcode CliContext}. */
  type CliContext as Surroundings,
} from "./context.ts";
