// Decides how long a busy leader holds back the messages that no client waits for. Each message wakes
// two processes, and each append costs a sync, however little it carries. A follower's first message
// after a pause is never deferred. Only timing depends on this file: quorums are counted as always.

import type {
  FollowerProgressForTiming,
  LeaderStateForTiming,
  TimingState,
} from "./timing_state.ts";

/**
 * The round trip from which a follower counts as distant. Within a region it takes a few
 * milliseconds.
 */
const DISTANT_ROUND_TRIP_MS_MIN = 10;

/**
 * Longest time for which new entries wait for the batch being written, in milliseconds. On a slower
 * disk the followers can commit them sooner.
 */
const BATCHING_MS_MAX = 5;

/** Whether new entries should wait for the batch being written (thesis §10.2.2). */
export function shouldWaitForDiskBatch(state: TimingState): boolean {
  return state.durability.isWriting && state.durability.writingForMs(state.nowMs) < BATCHING_MS_MAX;
}

/** Returns the longest time for which a message is deferred. */
function deferralMsOf({ windows }: TimingState): number {
  return windows.deferralMsMax ?? 0;
}

/**
 * Returns the time at which a follower is due to get new entries. A follower that the last commit
 * did not wait for gets them later, in fewer and larger appends, unless it serves reads. That ends
 * once it is again among the fastest quorum.
 */
export function appendDueMsOf(state: TimingState, progress: FollowerProgressForTiming): number {
  const { deferral, nextIndex } = progress;
  const hasUnsent = progress.state.kind === "replicate" && nextIndex <= state.log.lastIndex;
  if (!hasUnsent || deferral.isInQuorum || hasRecentlyAskedForReadIndex(state, progress)) {
    return state.nowMs;
  }
  return deferral.appendSentMs + deferralMsOf(state);
}

/**
 * Returns the time at which a follower is due to be told the commit index; infinity if it needs no
 * message, or while new entries wait for the batch being written. During a stream of writes, the
 * next append carries the index.
 */
export function commitNoticeDueMsOf(
  state: TimingState,
  progress: FollowerProgressForTiming,
): number {
  const { deferral } = progress;
  const commitIndex = shouldSendCommitBeforeAck(state, progress)
    ? state.commitIndex
    : Math.min(state.commitIndex, progress.matchIndex);
  if (commitIndex <= deferral.sentCommit || shouldWaitForDiskBatch(state)) return Infinity;
  return hasRecentlyAskedForReadIndex(state, progress)
    ? state.nowMs
    : deferral.commitSentMs + deferralMsOf(state);
}

/**
 * Whether a follower is distant, and has been sent all committed entries but has not acknowledged
 * them yet.
 */
export function shouldSendCommitBeforeAck(
  { commitIndex }: TimingState,
  progress: FollowerProgressForTiming,
): boolean {
  const { state, matchIndex, nextIndex, roundTripMs } = progress;
  const isFar = roundTripMs >= DISTANT_ROUND_TRIP_MS_MIN && roundTripMs < Infinity;
  return isFar && state.kind === "replicate" && matchIndex < commitIndex && commitIndex < nextIndex;
}

/**
 * Whether a new round of reads follows the last one so closely that the slower followers are left
 * out.
 */
export function mayReadRoundSkipSlowPeers(
  state: TimingState,
  { roundStartedMs }: LeaderStateForTiming,
): boolean {
  return state.nowMs < roundStartedMs + deferralMsOf(state);
}

/**
 * Returns the time at which a follower that was left out of an unconfirmed round of reads is asked
 * too.
 */
export function readRoundDueMsOf(
  state: TimingState,
  { reads, roundStartedMs }: LeaderStateForTiming,
  { deferral }: FollowerProgressForTiming,
): number {
  return deferral.lacksRound && reads.isOpen ? roundStartedMs + deferralMsOf(state) : Infinity;
}

/**
 * Whether the follower has asked for a read index within the last heartbeat, so that its clients may
 * be waiting for entries.
 */
function hasRecentlyAskedForReadIndex(
  { nowMs, timing }: TimingState,
  { deferral }: FollowerProgressForTiming,
): boolean {
  return nowMs < deferral.lastReadMs + timing.heartbeatMs;
}
