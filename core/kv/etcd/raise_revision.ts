// Executes `raise_revision`.

import {
  raiseCompactRevision,
  raiseWatchResumeFloor,
  sweepCompactedVersions,
} from "../apply/compaction.ts";
import type { CommandResult, RefusalReason } from "../commands/result.ts";
import type { KvState } from "../state.ts";
import { ETCD_LIMITS } from "./limits.ts";

/**
 * Raises the store's revision, unless it is already that high. The whole history is freed at once,
 * since the incremental sweep would have to visit every skipped revision. The command is refused if
 * the history is too long for that.
 */
export function raiseRevisionAndDropHistory(
  state: KvState,
  revision: number,
): CommandResult | RefusalReason {
  if (revision > state.revision) {
    const steps = state.changes.size + state.revision - state.sweptRevision;
    if (steps > ETCD_LIMITS.workMax) return "range_too_large";
    raiseCompactRevision(state, state.revision);
    // Raising the floor first keeps the sweep from recording deletions that would be discarded
    // anyway.
    raiseWatchResumeFloor(state);
    sweepCompactedVersions(state, Infinity);
    state.revision = state.sweptRevision = revision;
    raiseCompactRevision(state, revision);
    raiseWatchResumeFloor(state);
  }
  return { kind: "compacted", compactRevision: state.compactRevision, revision: state.revision };
}
