// Carries out the plan of a rollback, in transactions that write only keys that are unchanged since.

import { when } from "../txn/compare.ts";
import { put, remove } from "../txn/txn_operation.ts";
import { batchesOf, type BatchLimits } from "./batch.ts";
import {
  type RollbackChange,
  type RollbackPlan,
  type SkippedKey,
  type SkipReason,
  skipReasonOf,
} from "./plan_rollback.ts";
import { asOneChange, type BulkOptions, forEachConcurrently, type Send } from "./send.ts";

/** The result of a rollback. */
export interface RollbackResult {
  /** The number of keys that it wrote or deleted. */
  readonly restored: number;
  /** The keys that it left as they are, including those of the plan. */
  readonly skipped: readonly SkippedKey[];
  /** The revision of its last write; that of the plan if it wrote nothing. */
  readonly revision: number;
}

/** The part of a change that decides its size. */
export type Write = Pick<RollbackChange, "key" | "past">;

/** The limits of a transaction. Its size is in characters, each of which is at most six bytes in JSON. */
export const ROLLBACK_BATCH: BatchLimits<Write> = {
  itemsMax: 128,
  sizeMax: 200_000,
  sizeOf: ({ key, past }) => 2 * key.length + (past?.raw.json.length ?? 0),
};

/** The transactions in flight: enough to hide round trips, few enough to leave room for others. */
const WIDTH = 4;

/** Writes the changes of a plan as new revisions. After a failure, some of them may be written. */
export function applyRollback(
  send: Send,
  plan: RollbackPlan,
  options: BulkOptions = {},
): Promise<RollbackResult> {
  return asOneChange(send, (send) => writeBatches(send, plan, options));
}

async function writeBatches(
  send: Send,
  plan: RollbackPlan,
  { signal, onProgress }: BulkOptions,
): Promise<RollbackResult> {
  const skipped = [...plan.skipped];
  let restored = 0;
  let revision = plan.revision;
  // A client may pause after each denial, to look for a new token.
  const forbiddenLeases = new Set<unknown>();
  /** Writes a batch. If one of its keys stands in the way, halves it until that key is alone. */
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
  const batches = batchesOf(plan.changes, ROLLBACK_BATCH);
  await forEachConcurrently(batches, { width: WIDTH, signal, work });
  return { restored, skipped, revision };
}

/** Writes all changes or none. Returns their revision, or the reason for none. */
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
    return skipReasonOf(error);
  }
}
