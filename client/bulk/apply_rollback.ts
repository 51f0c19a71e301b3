// Carries out the plan of a rollback, in transactions that write only keys that are unchanged since.

import { when } from "../txn/compare.ts";
import { put, remove } from "../txn/txn_operation.ts";
import { batchesOf, type BatchLimits } from "./batch.ts";
import {
  type RollbackChange,
  type RollbackPlan,
  type SkippedKey,
  type SkipReason,
  skipReasonOfLeaseError,
} from "./plan_rollback.ts";
import {
  BULK_OPTIONS,
  type BulkOptions,
  forEachConcurrently,
  type Send,
  withCombinedOutcome,
} from "./send.ts";
import { checkOptionNames } from "../option_names.ts";

/** The result of a rollback. */
export interface RollbackResult {
  /** The number of keys that the rollback wrote or deleted. */
  readonly restored: number;
  /** The keys that the rollback left unchanged, including those that the plan already skipped. */
  readonly skipped: readonly SkippedKey[];
  /** The revision of the rollback's last write, or the plan's revision if nothing was written. */
  readonly revision: number;
}

/** The fields of a rollback change from which its size in a transaction is estimated. */
export type RollbackWrite = Pick<RollbackChange, "key" | "past">;

/**
 * The limits of one transaction of a rollback. Sizes are in characters, each of which takes at most
 * six bytes in JSON.
 */
export const ROLLBACK_BATCH_LIMITS: BatchLimits<RollbackWrite> = {
  itemsMax: 128,
  sizeMax: 200_000,
  sizeOf: ({ key, past }) => 2 * key.length + (past?.raw.json.length ?? 0),
};

/**
 * The number of transactions in flight: enough to hide round trips, but not crowd out other clients.
 */
const CONCURRENT_TXNS_MAX = 4;

/**
 * Writes the changes of a plan as new revisions. If it fails, some of the changes may have been
 * written.
 */
export async function applyRollback(
  send: Send,
  plan: RollbackPlan,
  options: BulkOptions = {},
): Promise<RollbackResult> {
  checkOptionNames(options, BULK_OPTIONS);
  return await withCombinedOutcome(send, (send) => applyPlanInBatches(send, plan, options));
}

async function applyPlanInBatches(
  send: Send,
  plan: RollbackPlan,
  { signal, onProgress }: BulkOptions,
): Promise<RollbackResult> {
  const skipped = [...plan.skipped];
  let restored = 0;
  let revision = plan.revision;
  // Remembers the leases that were denied, because the client may pause after each denial to look
  // for a new token.
  const forbiddenLeases = new Set<unknown>();
  /**
   * Writes a batch. If one key makes the transaction fail, splits the batch until that key is found.
   */
  const work = async (batch: readonly RollbackChange[]): Promise<void> => {
    const leases = batch.map(({ past }) => past?.lease);
    const isForbidden = leases.some((lease) => forbiddenLeases.has(lease));
    const outcome = isForbidden ? "lease_forbidden" : await applyBatch(send, batch);
    if (outcome === "lease_forbidden" && batch.length === 1) forbiddenLeases.add(leases[0]);
    if (typeof outcome === "number") {
      restored += batch.length;
      revision = Math.max(revision, outcome);
    } else if (batch.length === 1) skipped.push({ key: batch[0]!.key, reason: outcome });
    else {
      await work(batch.slice(0, batch.length / 2));
      await work(batch.slice(batch.length / 2));
    }
    onProgress?.(restored + skipped.length - plan.skipped.length);
  };
  const batches = batchesOf(plan.changes, ROLLBACK_BATCH_LIMITS);
  await forEachConcurrently(batches, { width: CONCURRENT_TXNS_MAX, signal, work });
  return { restored, skipped, revision };
}

/** Writes a batch in one transaction. Returns its revision, or the reason why nothing was written. */
async function applyBatch(
  send: Send,
  batch: readonly RollbackChange[],
): Promise<number | SkipReason> {
  const compare = batch.map(({ key, modRevision }) => when(key).modRevision("=", modRevision).json);
  const success = batch.map(({ key, past }) =>
    (past === null ? remove(key) : put(key, past.raw, past.lease ? { lease: past.lease } : {})).json
  );
  try {
    const { succeeded, revision } = await send("txn", { compare, success });
    return succeeded ? revision : "changed";
  } catch (error) {
    return skipReasonOfLeaseError(error);
  }
}
