// Timing for slow disks. An election costs several syncs, and helps only if the next leader has a better
// disk. So a leader compares its disk with the followers', and elections allow for the time of a sync.
//
// A stall of all disks is the exception, because of key leases. They expire by the time between the
// entries of one term, and no holder can renew one while nothing commits. The leader therefore stops
// taking commands, and steps down if the stall lasts. The time since its last entry then counts against
// no lease. Quick disks that turn slow look like a stall at first, and cost one election.

import { quorumValue } from "../quorum.ts";
import type { StepDownReason } from "../state.ts";
import type { LeaderStateForTiming, TimingState } from "./timing_state.ts";

/**
 * The factor by which one batch must take longer than another to count as clearly slower. It must
 * exceed four: on equal disks, a batch that begins a new log segment takes four syncs instead of
 * one.
 */
const SLOWER_DISK_FACTOR = 8;

/**
 * The longest stall that `SLOWER_DISK_FACTOR` can allow. It is more than four syncs of 1.5 s, and less than two
 * thirds of a key lease of 10 s.
 */
const STALL_MS_MAX = 6_500;

/**
 * While the followers still commit, the leader's batch does not count as stalled for this many
 * election timeouts. The leader still steps down sooner if its disk is clearly slower than theirs.
 */
const LATE_WRITE_ELECTION_TIMEOUTS_MAX = 5;

/**
 * Returns why a leader must step down because of its disk: it is much slower than the followers', or
 * has stalled. Null if neither.
 */
export function diskReasonToStepDown(
  state: TimingState,
  leader: LeaderStateForTiming,
): StepDownReason | null {
  const { durability, nowMs, timing: { electionTimeoutMsMin } } = state;
  const writingMs = durability.writingForMs(nowMs);
  if (writingMs < electionTimeoutMsMin) return null;
  if (writingMs >= SLOWER_DISK_FACTOR * followerQuorumWriteMs(state, leader)) return "slow_disk";
  // An overloaded thread makes a batch late, too. While entries commit, leases can be renewed.
  if (
    !areLeaderDiskAndCommitStalled(state) &&
    writingMs < LATE_WRITE_ELECTION_TIMEOUTS_MAX * electionTimeoutMsMin
  ) {
    return null;
  }
  // Slow batches may be the beginning of a stall, so they count only if the leader's vote was slow too.
  const usualWriteMs = Math.min(durability.usualWriteMs, leader.voteWriteMs);
  // A disk on which every batch exceeds the limit must still commit.
  const stallMs = Math.max(
    Math.min(SLOWER_DISK_FACTOR * usualWriteMs, STALL_MS_MAX),
    2 * usualWriteMs,
  );
  return writingMs >= stallMs ? "stalled_disk" : null;
}

/**
 * Returns how long a quorum without the leader takes to store entries. It is infinite unless such a
 * quorum is ahead of the leader's disk, since the followers' disks may also have stalled since they
 * were last timed.
 */
function followerQuorumWriteMs(state: TimingState, leader: LeaderStateForTiming): number {
  // A quorum reaches the largest values, so the times are negated.
  return -quorumValue(state.configuration, (id) => {
    const progress = leader.progress.get(id);
    const isAhead = progress !== undefined && progress.matchIndex > state.durability.index;
    return isAhead ? -progress.appendTimer.longestMsAt(state.nowMs) : -Infinity;
  });
}

/**
 * Whether the node leads, and neither its disk nor its commit index has moved for an election
 * timeout.
 */
export function areLeaderDiskAndCommitStalled(
  { role, durability, nowMs, timing }: TimingState,
): boolean {
  if (role.kind !== "leader" || role.uncommittedSinceMs === null) return false;
  const stalledMs = Math.min(durability.writingForMs(nowMs), nowMs - role.uncommittedSinceMs);
  return stalledMs >= timing.electionTimeoutMsMin;
}

/** Whether the batch that is being written has taken an election timeout or longer. */
export function isDiskHanging({ durability, nowMs, timing }: TimingState): boolean {
  return durability.writingForMs(nowMs) >= timing.electionTimeoutMsMin;
}

/**
 * Returns how long to allow a peer for a number of syncs. Each is assumed to take as long as the
 * longest of this node's last batch, its usual batch and `syncMsMin`, but at most the longest election
 * timeout, so that one stall cannot delay the next election much.
 */
export function allowanceForPeerDiskSyncsMs(
  { durability, timing }: TimingState,
  syncs: number,
  { syncMsMin = 0 } = {},
): number {
  const syncMs = Math.max(durability.lastWriteMs, durability.usualWriteMs, syncMsMin);
  return syncs * Math.min(syncMs, timing.electionTimeoutMsMax);
}
