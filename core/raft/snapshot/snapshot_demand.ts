// Decides when a node takes or postpones a snapshot for the sake of its followers.

import { INDEX_ZERO, indexMin, type LogIndex } from "../ids.ts";
import type { Progress } from "../progress.ts";
import type { SnapshotMeta } from "./snapshot.ts";
import { startSnapshotTransfer } from "./snapshot_transfer.ts";
import { isRecentlyActive, type NodeState } from "../state.ts";

/**
 * The election timeouts that a leader waits before it tries another snapshot for a follower, after
 * one has failed. On a full disk, each attempt may use up space that the log needs.
 */
const RETRY_DELAY_ELECTION_TIMEOUTS = 16;

/** Whether the followers need a leader to postpone its next snapshot, or to take one at once. */
export interface SnapshotDemand {
  /**
   * Whether an active follower is still receiving an older snapshot, or entries that the newest one
   * covers. A new snapshot could make it start over.
   */
  readonly isOlderOnItsWay: boolean;
  /**
   * Whether a follower is waiting for a later snapshot than the newest, and one at the given index
   * would do, or an applied entry has turned out corrupt. An idle node has no other reason to take one.
   */
  readonly isNeeded: boolean;
}

/** Returns whether followers need a snapshot at `appliedIndex` now, or need it to be postponed. */
export function snapshotDemandOfFollowers(
  state: NodeState<unknown>,
  appliedIndex: LogIndex,
): SnapshotDemand {
  const { role, nowMs, entryReads } = state;
  const isNeeded = entryReads.corruptIndex > snapshotIndexOf(state) &&
    nowMs >= entryReads.snapshotNotBeforeMs;
  const demand = { isOlderOnItsWay: false, isNeeded };
  if (role.kind !== "leader") return demand;
  for (const progress of role.progress.values()) {
    const { state: sending, coveredIndex, pendingSnapshotIndex } = progress;
    const isSupplied = sending.kind === "snapshot" || coveredIndex >= state.log.base.index;
    demand.isOlderOnItsWay ||= isSupplied && coveredIndex < snapshotIndexOf(state) &&
      isRecentlyActive(state, progress);
    demand.isNeeded ||= isWaitingForSnapshot(progress) && pendingSnapshotIndex <= appliedIndex &&
      nowMs >= role.snapshotNotBeforeMs;
  }
  return demand;
}

/** Records a new durable snapshot, and starts to send it to the waiting followers that it helps. */
export function onSnapshotSaved(state: NodeState<unknown>, meta: SnapshotMeta): void {
  if (meta.last.index <= snapshotIndexOf(state)) return;
  state.snapshot = meta;
  compactLog(state, state.entryReads.corruptIndex);
  if (state.role.kind !== "leader") return;
  for (const progress of state.role.progress.values()) {
    if (isWaitingForSnapshot(progress)) {
      startSnapshotTransfer(state, progress, progress.pendingSnapshotIndex);
    }
  }
}

/** Delays the next snapshot for followers after one has failed. */
export function onSnapshotFailed({ role, nowMs, timing, entryReads }: NodeState<unknown>): void {
  const retryMs = nowMs + RETRY_DELAY_ELECTION_TIMEOUTS * timing.electionTimeoutMsMin;
  entryReads.snapshotNotBeforeMs = retryMs;
  if (role.kind === "leader") role.snapshotNotBeforeMs = retryMs;
}

/** Removes the entries up to `through`, as far as the newest snapshot covers them. */
export function compactLog(state: NodeState<unknown>, through: LogIndex): void {
  state.log.compact(indexMin(through, snapshotIndexOf(state)));
}

/** Returns the last entry that the newest snapshot covers; 0 without one. */
export function snapshotIndexOf({ snapshot }: NodeState<unknown>): LogIndex {
  return snapshot?.last.index ?? INDEX_ZERO;
}

function isWaitingForSnapshot({ pendingSnapshotIndex }: Progress): boolean {
  return pendingSnapshotIndex > 0;
}
