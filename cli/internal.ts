/**
 * The procedures of the command line, for the simulator. These names are outside the promise of
 * compatibility: any release may change them.
 *
 * @module
 */

export { type RequestEachEndpoint, survey } from "./commands/health/survey.ts";
export { buildHealthReport, type HealthReport } from "./commands/health/report.ts";
export { createNativePairWriter, importPairs } from "./commands/import/importer.ts";
export { buildInitialDataFromStorage } from "./commands/recover/rebuild.ts";
export { loadBackupFrom } from "./commands/snapshot/backup_file.ts";
export { restoreBackup } from "./commands/snapshot/new_cluster.ts";
