/**
 * Changes of more keys than fit into one transaction: rollbacks, and the deletion of a prefix. A
 * `Client` has them as methods. These functions need only a way to send single requests.
 *
 * @module
 */

export {
  applyRollback,
  ROLLBACK_BATCH_LIMITS,
  type RollbackResult,
  type RollbackWrite,
} from "./apply_rollback.ts";
export { deletePrefix, type PrefixDeleted } from "./delete_prefix.ts";
export {
  type PastEntry,
  planRollback,
  type RollbackChange,
  type RollbackOptions,
  type RollbackPlan,
  SKIP_REASONS,
  type SkippedKey,
  type SkipReason,
} from "./plan_rollback.ts";
export type { BulkOptions, Send } from "./send.ts";
export { Batch, batchesOf, batchesOfStream, type BatchLimits } from "./batch.ts";
export { compareKeys, mergeByKey } from "./key_order.ts";
