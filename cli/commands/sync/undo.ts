// Finds the writes of others that the undo of a large sync would take back with its own.

import type { Client } from "@raftkv/client";
import { nullIfFailed } from "../../bulk/undo_check.ts";
import type { SyncPlan } from "./plan.ts";
import { namesOf } from "../../terminal/names.ts";
import type { Synced } from "./write.ts";

/** Returns the warning about such writes; null if there are none, or the undo cannot be planned. */
export async function undoWarning(
  client: Client,
  { plan, synced: { to, until, last, hasOtherWriter } }: { plan: SyncPlan; synced: Synced },
): Promise<string | null> {
  // Any other write to a key that the sync does not leave alone was a conflict.
  const leavesAlone = [plan, last].some(({ skipped, extra, foreign }) =>
    skipped.length + extra.length + foreign.length > 0
  );
  if (plan.isAtomic || hasOtherWriter || !leavesAlone) return null;
  const undo = await client.planRollback({ prefix: plan.source.prefix, to, until })
    .catch(nullIfFailed);
  const own = new Set(plan.changes.map(({ key }) => key));
  const others = undo?.changes.map(({ key }) => key).filter((key) => !own.has(key)) ?? [];
  if (others.length === 0) return null;
  return `the undo would also take back what others wrote meanwhile: ${namesOf(others)}`;
}
