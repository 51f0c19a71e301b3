// The server's code that reads a target.

export {
  type History,
  listTarget,
  readHistories,
  spansOf,
  storeNamesIn,
  type TargetListing,
} from "../../../server/backups/catalog.ts";
export { chainFrom } from "../../../server/backups/log_chain.ts";
export { openTargets } from "../../../server/backups/open_targets.ts";
export { type ReplayMachine, restoreState } from "../../../server/backups/replay.ts";
export { planRestore } from "../../../server/backups/restore_plan.ts";
export { BackupGoneError, type BackupTarget } from "../../../server/backups/target.ts";
