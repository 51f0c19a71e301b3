/**
 * The command line as a function. Run as a program (`deno run -A jsr:@raftkv/cli`), this module is
 * the command line itself.
 *
 * @module
 */

export type { ExitStatus, NodeProcess, SpawnNode } from "./commands/cluster/child.ts";
export { run } from "./run.ts";
export { EXIT, type ExitCode } from "./exit_code.ts";
export {
  type CliContext,
  type InputFile,
  OutputClosed,
  type Sink,
  type StopReason,
} from "./context.ts";

// Only if it is the main module: importing it has no effect.
if (import.meta.main) await import("./main.ts");

// Earlier names. Programs that use them keep working.
export {
  /** @deprecated Renamed to {@linkcode ExitStatus}. */
  type ExitStatus as ChildEnd,
} from "./commands/cluster/child.ts";
export {
  /** @deprecated Renamed to {@linkcode CliContext}. */
  type CliContext as Surroundings,
} from "./context.ts";
