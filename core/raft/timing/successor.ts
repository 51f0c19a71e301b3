// Chooses the voter to which a leader hands over. The choice only makes the election quick: the
// successor must still win it under the usual rules.

import type { NodeId } from "../ids.ts";
import { isVoter } from "../membership/configuration.ts";
import { isRecentlyActive } from "../state.ts";
import { allowanceForPeerDiskSyncsMs } from "./slow_disk.ts";
import type {
  FollowerProgressForTiming,
  LeaderStateForTiming,
  TimingState,
} from "./timing_state.ts";

/**
 * The syncs that the target of a transfer may need: for its current batch, the rest of the log, and
 * its vote.
 */
const TRANSFER_TARGET_DISK_SYNCS = 3;

/**
 * Returns the successor of a leader that steps down at once: the nearest voter with the longest log.
 * Entries that are not yet acknowledged count, because voters that hold them refuse a candidate that
 * does not.
 */
export function successorAmong<Follower extends FollowerProgressForTiming>(
  state: TimingState,
  followers: Iterable<Follower>,
): Follower | undefined {
  const [successor] = [...followers]
    .filter(({ id }) => state.configuration.voters.includes(id))
    .sort((a, b) =>
      b.expectedIndex - a.expectedIndex || b.matchIndex - a.matchIndex ||
      a.roundTripMs - b.roundTripMs
    );
  return successor;
}

/**
 * Returns the target of a leadership transfer: `target` if it is an active voter. Without a target,
 * returns the nearest active voter that keeps up, or else the active voter with the longest log.
 * Null if no active voter fits.
 */
export function transferTargetOf(
  state: TimingState,
  leader: LeaderStateForTiming,
  target: NodeId | null,
): NodeId | null {
  const voters = [...leader.progress.values()]
    .filter((progress) => isVoter(state.configuration, progress.id))
    .filter((progress) => target === null || progress.id === target)
    .filter((progress) => isRecentlyActive(state, progress))
    .sort((a, b) =>
      Number(isReplicating(b)) - Number(isReplicating(a)) || b.matchIndex - a.matchIndex
    );
  const [best] = voters;
  if (best === undefined) return null;
  const [chosen = best] = voters.filter((each) =>
    keepsUpWithBestFollower(each, { best, nowMs: state.nowMs })
  )
    .sort((a, b) => a.roundTripMs - b.roundTripMs);
  return chosen.id;
}

/** Returns the time at which a transfer that begins now is given up. */
export function transferDeadlineMs(state: TimingState): number {
  return state.nowMs + state.timing.electionTimeoutMsMin +
    allowanceForPeerDiskSyncsMs(state, TRANSFER_TARGET_DISK_SYNCS);
}

/**
 * Whether the leader is pipelining to a follower, and that one has as many entries as `best` or has
 * room in its window and acknowledges appends at most one round trip later.
 */
function keepsUpWithBestFollower(
  progress: FollowerProgressForTiming,
  { best, nowMs }: { best: FollowerProgressForTiming; nowMs: number },
): boolean {
  if (!isReplicating(progress)) return false;
  if (progress.matchIndex === best.matchIndex) return true;
  const lagMs = progress.appendTimer.durationMsAt(nowMs) - best.appendTimer.durationMsAt(nowMs);
  return progress.maySend() && best.roundTripMs < Infinity && lagMs <= best.roundTripMs;
}

/**
 * Whether the leader is pipelining to a follower. One whose connection has just broken still counts
 * as active, but is only probed.
 */
function isReplicating({ state }: FollowerProgressForTiming): boolean {
  return state.kind === "replicate";
}
