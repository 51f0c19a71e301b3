// A slow disk. An election costs several syncs, and helps only if the next leader has a better disk. So
// a leader compares its disk with the followers', and elections allow for the time of a sync.
//
// A stall of all disks is the exception. Leases count the time between the entries of one term, and no
// holder can renew while nothing commits. The leader therefore stops taking commands, and ends its term
// if the stall lasts. The time since its last entry then counts for no lease.

import { quorumValue } from "./quorum.ts";
import type { LeaderState, NodeState, StepDownReason } from "./state.ts";

/**
 * The factor by which a batch must outlast another to be clearly slower. On equal disks, one that begins
 * a segment of the log takes four syncs instead of one.
 */
const MARGIN = 8;

/** A batch that takes fewer election timeouts ends no term, unless the followers are faster. */
const STALL_TIMEOUTS_MIN = 5;

/** A batch that takes so long is a stall, however slow the last one was. */
const STALL_MS_MAX = 20_000;

/** Returns the reason for which a leader must step down for its disk; null if it has none. */
export function diskFaultOf(
  state: NodeState<unknown>,
  leader: LeaderState<unknown>,
): StepDownReason | null {
  const { durability, nowMs, timing: { electionTimeoutMsMin } } = state;
  const writingMs = durability.writingForMs(nowMs);
  if (writingMs < electionTimeoutMsMin) return null;
  if (writingMs >= MARGIN * followersWriteMs(state, leader)) return "slow_disk";
  const stallMs = Math.max(
    STALL_TIMEOUTS_MIN * electionTimeoutMsMin,
    MARGIN * durability.lastWriteMs,
  );
  return writingMs >= Math.min(stallMs, STALL_MS_MAX) ? "stalled_disk" : null;
}

/**
 * Returns the time in which a quorum without the leader stores entries. It is infinite unless that quorum
 * is ahead of the leader's disk: its own disks may have stalled since they were last timed.
 */
function followersWriteMs(state: NodeState<unknown>, leader: LeaderState<unknown>): number {
  // A quorum reaches the largest values, so the times are negated.
  return -quorumValue(state.configuration, (id) => {
    const progress = leader.progress.get(id);
    const isAhead = progress !== undefined && progress.matchIndex > state.durability.index;
    return isAhead ? -progress.appendTimer.durationMsAt(state.nowMs) : -Infinity;
  });
}

/** Whether the node leads, and neither its disk nor its commit index has moved for an election timeout. */
export function isStalled({ role, durability, nowMs, timing }: NodeState<unknown>): boolean {
  if (role.kind !== "leader" || role.uncommittedSinceMs === null) return false;
  const stalledMs = Math.min(durability.writingForMs(nowMs), nowMs - role.uncommittedSinceMs);
  return stalledMs >= timing.electionTimeoutMsMin;
}

/**
 * Returns the time that the node allows a peer for a number of syncs. It goes by its own last batch. The
 * limit keeps one stall from delaying the next election.
 */
export function allowanceMsFor({ durability, timing }: NodeState<unknown>, syncs: number): number {
  return syncs * Math.min(durability.lastWriteMs, timing.electionTimeoutMsMax);
}
