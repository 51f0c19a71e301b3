// Compaction by etcd's rules. etcd keeps the events of the revision that it compacts to, and this
// store needs the previous revision to compute them. So it compacts to one revision less than was
// asked for, and records the requested one in `etcdCompactRevision`.

import { raiseCompactRevision, raiseWatchResumeFloor } from "../apply/compaction.ts";
import type { CommandResult } from "../commands/result.ts";
import type { KvState } from "../state.ts";

/** Returns the first revision that etcd's clients may read, or 0 if they may read all. */
export function etcdCompactRevisionOf(state: KvState): number {
  return Math.max(state.compactRevision, state.etcdCompactRevision);
}

/** Compacts the history before a revision, and keeps the events of that revision. */
export function executeEtcdCompaction(state: KvState, target: number): CommandResult {
  const { revision } = state;
  const compactRevision = etcdCompactRevisionOf(state);
  if (target > revision) return { kind: "refused", reason: "future_revision", revision };
  if (target <= compactRevision && compactRevision > 0) {
    return { kind: "refused", reason: "compacted", revision: compactRevision };
  }
  state.etcdCompactRevision = target;
  if (target - 1 > state.compactRevision) raiseCompactRevision(state, target - 1);
  raiseWatchResumeFloor(state);
  return { kind: "compacted", compactRevision: target, revision };
}
