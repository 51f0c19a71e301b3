// Predicts what would stop the writes of a sync halfway, and chooses their order.

import type { Client, RollbackChange } from "@raftkv/client";
import { type ChangeEstimate, measureRollback } from "../../bulk/footprints.ts";
import { NOT_ATOMIC_WARNING } from "../../bulk/report.ts";
import type { UndoCheck } from "../../bulk/undo_check.ts";
import { printableKey } from "../../terminal/printable.ts";
import { splitPutsAndDeletions, type SyncPlan } from "./plan.ts";
import { emptyFolderDeletionWarning } from "./warnings.ts";

/**
 * What a sync predicts before it writes: whether it would fail, what to warn about, and the order
 * of its writes.
 */
export interface PrecheckAndWriteOrder {
  /** The reason why the sync must not begin; null if it may. */
  readonly refusal: { readonly reason: string; readonly code: string } | null;
  readonly warnings: readonly string[];
  readonly measured: ChangeEstimate;
  /**
   * The puts and the deletions as separate phases, in the order in which to write them. Each phase
   * begins once the one before has succeeded. An atomic plan ignores this order.
   */
  readonly phases: readonly (readonly RollbackChange[])[];
}

const DELETES_FIRST_WARNING =
  "the quota has no room for the new keys beside the old ones, so the " +
  "deletions come first: for a short time, clients see neither the old nor the new keys";

const NOT_ATOMIC_REFUSAL = {
  reason: "this is too much for one transaction, so it is not atomic; add --allow-non-atomic if " +
    "clients may see it partly applied",
  code: "not_atomic",
};

/**
 * Checks a plan that has changes against the permissions, the quota, the size of a transaction and
 * the history, and orders its writes.
 */
export async function precheckAndOrderWrites(
  plan: SyncPlan,
  { client, check, allowsNonAtomic }: {
    readonly client: Client;
    readonly check: UndoCheck;
    readonly allowsNonAtomic: boolean;
  },
): Promise<PrecheckAndWriteOrder> {
  const measured = await measureRollback(client, plan.changes);
  const { footprint } = measured;
  if (footprint !== null && plan.isAtomic) footprint.revisions = 1;
  const { puts, deletions } = splitPutsAndDeletions(plan);
  const hasPhases = !plan.isAtomic && puts.length > 0 && deletions.length > 0;
  // Delete first if only that keeps the store from filling up. If it were full at the end anyway,
  // the puts would fail after the deletions.
  const deletesFirst = hasPhases && !check.fillsStore(footprint) &&
    check.fillsStore((await measureRollback(client, puts)).footprint);
  const forbidden = check.forbiddenAmong(plan.changes.map(({ key }) => key));
  const refusal = forbidden !== null
    ? { reason: `the token may not write ${printableKey(forbidden)}`, code: "permission_denied" }
    : check.exceedsQuota(footprint)
    ? { reason: "this would grow the store beyond its quota", code: "storage_full" }
    : !plan.isAtomic && !allowsNonAtomic
    ? NOT_ATOMIC_REFUSAL
    : null;
  const warnings = [
    emptyFolderDeletionWarning(plan.source.emptyFolders, deletions),
    !plan.isAtomic && allowsNonAtomic ? NOT_ATOMIC_WARNING : null,
    deletesFirst ? DELETES_FIRST_WARNING : null,
    check.quotaWarning(footprint),
    await check.predictHistoryLoss(footprint),
  ].filter((warning) => warning !== null);
  const phases = deletesFirst ? [deletions, puts] : [puts, deletions];
  return { refusal, warnings, measured, phases: phases.filter(({ length }) => length > 0) };
}
