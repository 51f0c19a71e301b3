// Finds writes by other clients that the undo of a non-atomic sync would also revert.

import type { Client } from "@raftkv/client";
import { catchKvErrorAsNull } from "../../bulk/undo_check.ts";
import type { SyncPlan } from "./plan.ts";
import { formatNameList } from "../../terminal/names.ts";
import type { SyncResult } from "./write.ts";

/**
 * Returns a warning if undoing the sync would also revert writes by other clients; null if it would
 * not, if the undo cannot be planned, or with `hasOtherWriter`, when no undo is offered.
 */
export async function undoRevertsOthersWarning(
  client: Client,
  { plan, synced: { to, until, last, hasOtherWriter } }: { plan: SyncPlan; synced: SyncResult },
): Promise<string | null> {
  // Any other write to a key that the sync does not leave alone was a conflict.
  const leavesAlone = [plan, last].some(({ skipped, extra, extraSkipped }) =>
    skipped.length + extra.length + extraSkipped.length > 0
  );
  if (plan.isAtomic || hasOtherWriter || !leavesAlone) return null;
  const undo = await client.planRollback({ prefix: plan.source.prefix, to, until })
    .catch(catchKvErrorAsNull);
  const own = new Set(plan.changes.map(({ key }) => key));
  const others = undo?.changes.map(({ key }) => key).filter((key) => !own.has(key)) ?? [];
  if (others.length === 0) return null;
  return `the undo would also take back what others wrote meanwhile: ${formatNameList(others)}`;
}
