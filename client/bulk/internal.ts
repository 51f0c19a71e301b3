/**
 * The order of keys and the batches of writes, for the command line and the queues. These names are
 * outside the promise of compatibility: any release may change them.
 *
 * @module
 */

export { ROLLBACK_BATCH_LIMITS, type RollbackWrite } from "./apply_rollback.ts";
export { Batch, batchesOf, batchesOfStream, type BatchLimits } from "./batch.ts";
export { compareKeys, mergeByKey } from "./key_order.ts";
