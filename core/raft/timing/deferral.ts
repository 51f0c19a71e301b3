// Decides how long a busy leader holds back the messages that no client waits for. Each message wakes
// two processes, and each append costs a sync, however little it carries. A follower's first message
// after a pause is never deferred. Only timing depends on this file: quorums are counted as always.

import type { Progress } from "../progress.ts";
import { isBatching, type LeaderState, type NodeState } from "../state.ts";

/** The round trip from which a follower is far. Those within a region take a few milliseconds. */
const FAR_MS_MIN = 10;

/** Returns the longest time for which a message is deferred. */
export function deferralMsOf({ windows }: NodeState<unknown>): number {
  return windows.deferralMsMax ?? 0;
}

/**
 * Returns when a follower must get new entries. One that the last commit did not wait for gets them in
 * fewer and larger appends. It is back in the quorum as soon as it is faster than a member of that.
 */
export function appendDueMsOf(state: NodeState<unknown>, progress: Progress): number {
  const { deferral, nextIndex } = progress;
  const hasUnsent = progress.state.kind === "replicate" && nextIndex <= state.log.lastIndex;
  if (!hasUnsent || deferral.isInQuorum || servesReads(state, progress)) return state.nowMs;
  return deferral.appendSentMs + deferralMsOf(state);
}

/** Returns when a follower must learn the commit index. In a stream of writes the next append carries it. */
export function commitDueMsOf(state: NodeState<unknown>, progress: Progress): number {
  const { deferral } = progress;
  const commitIndex = learnsCommitEarly(state, progress)
    ? state.commitIndex
    : Math.min(state.commitIndex, progress.matchIndex);
  if (commitIndex <= deferral.sentCommit || isBatching(state)) return Infinity;
  return servesReads(state, progress) ? state.nowMs : deferral.commitSentMs + deferralMsOf(state);
}

/** Whether a follower is far, and has been sent all committed entries but has not acknowledged them. */
export function learnsCommitEarly(
  { commitIndex }: NodeState<unknown>,
  progress: Progress,
): boolean {
  const { state, matchIndex, nextIndex, roundTripMs } = progress;
  const isFar = roundTripMs >= FAR_MS_MIN && roundTripMs < Infinity;
  return isFar && state.kind === "replicate" && matchIndex < commitIndex && commitIndex < nextIndex;
}

/** Returns when a follower that was left out of a round of reads must be asked, too. */
export function roundDueMsOf(
  state: NodeState<unknown>,
  { reads, roundStartedMs }: LeaderState<unknown>,
  { deferral }: Progress,
): number {
  return deferral.lacksRound && reads.isOpen ? roundStartedMs + deferralMsOf(state) : Infinity;
}

/** Whether clients of a follower may be waiting until it has applied an entry. */
function servesReads({ nowMs, timing }: NodeState<unknown>, { deferral }: Progress): boolean {
  return nowMs < deferral.lastReadMs + timing.heartbeatMs;
}
