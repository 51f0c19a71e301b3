/**
 * The command line as a function, and the procedures that the simulator runs too. Run as a program
 * (`deno run -A jsr:@raftkv/cli`), this module is the command line itself.
 *
 * @module
 */

export { run } from "./run.ts";
export {
  type CliContext,
  type InputFile,
  OutputClosed,
  type Sink,
  type StopReason,
} from "./context.ts";
export { type RequestEachEndpoint, survey } from "./commands/health/survey.ts";
export { buildHealthReport, type HealthReport } from "./commands/health/report.ts";
export { createNativePairWriter, importPairs } from "./commands/import/importer.ts";
export { buildInitialDataFromStorage } from "./commands/recover/rebuild.ts";
export { loadBackupFrom } from "./commands/snapshot/backup_file.ts";
export { restoreBackup } from "./commands/snapshot/new_cluster.ts";

// Only if it is the main module: importing it has no effect.
if (import.meta.main) await import("./main.ts");
