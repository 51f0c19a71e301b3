// The state with which a store opens: an outline of the log, and only its newest entries.

import { type DurableState, indexAfter, type LogIndex } from "@raftkv/core/raft";
import type { Directory } from "../vfs/vfs.ts";
import { readStoredEntries } from "../wal/read_entries.ts";
import type { RecoveryPlan } from "./recovery_plan.ts";

/** Returns the state that a plan leads to. It reads as many entries as fit in `logMemoryBytes`. */
export async function recoverDurableState(
  directory: Directory,
  { plan, logMemoryBytes }: { readonly plan: RecoveryPlan; readonly logMemoryBytes: number },
): Promise<DurableState> {
  const { log, hardState, replacesLog } = plan;
  const { base, last, terms, locations } = log;
  const snapshot = plan.snapshots[0]?.meta ?? null;
  if (replacesLog && snapshot !== null) {
    return { hardState, snapshot, base: snapshot.last, entries: [] };
  }
  const unloadedIndex = Math.max(base.index, locations.lastIndexBeyond(logMemoryBytes)) as LogIndex;
  const range = { first: indexAfter(unloadedIndex), last: last.index, bytesMax: Infinity };
  const entries = await readStoredEntries({ directory, terms, locations }, range, {
    failsOnError: true,
  });
  const older = unloadedIndex > base.index ? { older: log.outlineThrough(unloadedIndex) } : {};
  return { hardState, snapshot, base, ...older, entries };
}
