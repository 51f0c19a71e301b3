// The election timer (§5.2): the time at which a node without a leader campaigns.

import { FailureDetector } from "./failure_detector.ts";
import type { TimingState } from "./timing_state.ts";

/** Starts a new election timeout of random length, so that votes rarely split (§5.2). */
export function resetElectionTimer(state: TimingState): void {
  const { electionTimeoutMsMin, electionTimeoutMsMax } = state.timing;
  state.electionDeadlineMs = state.nowMs +
    randomMs(state, { min: electionTimeoutMsMin, max: electionTimeoutMsMax });
}

/** Forgets the election that the node has waited for, since it has heard from the leader of its term. */
export function onLeaderHeard(state: TimingState): void {
  state.campaigns = 0;
  state.isDeposed = false;
  state.votesDueMs = -Infinity;
  restartLeaderSilenceTimers(state);
}

/** Restarts the timers with which a follower waits for its leader. */
export function restartLeaderSilenceTimers(state: TimingState): void {
  state.detector ??= new FailureDetector(state.timing, state.nowMs);
  state.detector.onContact(state.nowMs, state.applyingIndex);
  resetElectionTimer(state);
}

/**
 * Makes the election timer expire soon. All followers lose a leader at the same moment, so a random
 * delay keeps them from campaigning together. The delay grows fourfold with each campaign that
 * elects no leader, to allow for slow links, up to the shortest election timeout.
 */
export function campaignSoon(state: TimingState): void {
  const { heartbeatMs, electionTimeoutMsMin } = state.timing;
  const spreadMs = Math.min(heartbeatMs / 20 * 4 ** state.campaigns, electionTimeoutMsMin);
  const mayVoteMs = Math.max(state.nowMs, state.leaseUntilMs, state.votesDueMs);
  const soonMs = mayVoteMs + randomMs(state, { min: 0, max: spreadMs });
  state.electionDeadlineMs = Math.min(state.electionDeadlineMs, soonMs);
}

/**
 * Sets the timer of a pre-candidate. A pre-vote changes nothing, so one without a response is
 * repeated soon.
 */
export function startPreVoteTimer(state: TimingState): void {
  const { heartbeatMs } = state.timing;
  state.electionDeadlineMs = state.nowMs +
    randomMs(state, { min: 2 * heartbeatMs, max: 4 * heartbeatMs });
}

/**
 * Sets the timer of a candidate to at most the shortest election timeout. Once its own vote is
 * durable, the timer is extended by the time that the voters need to write theirs.
 */
export function startCandidateTimer(state: TimingState): void {
  const { heartbeatMs, electionTimeoutMsMin } = state.timing;
  state.electionDeadlineMs = state.nowMs +
    randomMs(state, { min: 3 * heartbeatMs, max: electionTimeoutMsMin + 1 });
}

/** Returns a random number of milliseconds in [min, max). */
function randomMs(
  state: TimingState,
  range: { readonly min: number; readonly max: number },
): number {
  return range.min + Math.floor(state.random() * (range.max - range.min));
}
