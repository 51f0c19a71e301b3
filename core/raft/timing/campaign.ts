// Decides whether a node campaigns earlier or later than the election timer of §5.2 says: earlier if
// its leader has fallen silent, and later if a disk is slow or a better candidate is campaigning.

import { isUpToDate, type LogIndex, type LogPosition, type NodeId } from "../ids.ts";
import { isVoter } from "../membership/configuration.ts";
import { campaignSoon } from "./election_timer.ts";
import { allowanceForPeerDiskSyncsMs, isDiskHanging } from "./slow_disk.ts";
import type { TimingState } from "./timing_state.ts";

/**
 * The syncs that a voter may need before it can respond: that of its current batch, and that of its
 * vote.
 */
const DISK_SYNCS_PER_VOTE = 2;

/**
 * Returns true, once, when the failure detector suspects the leader and no slow command explains its
 * silence.
 */
export function detectLeaderFailure(state: TimingState): boolean {
  const { detector, nowMs } = state;
  return detector !== null && detector.check(nowMs) &&
    hasNoSlowCommandAfter(state, detector.appliedIndex);
}

/**
 * Whether every command after `index` is quick to apply. A slow one would explain why the leader
 * sends no heartbeats. An entry that has left memory may be a slow one.
 */
function hasNoSlowCommandAfter({ log, isQuick }: TimingState, index: LogIndex): boolean {
  if (isQuick === undefined) return true;
  if (Math.max(index, log.base.index) < log.unloadedIndex) return false;
  return log.entriesInMemoryAfter(index)
    .every(({ kind, payload }) => kind !== "command" || isQuick(payload));
}

/** Whether `peer` should campaign rather than this node, when both could win an election. */
export function isPeerBetterCandidate(
  state: TimingState,
  peer: NodeId,
  last: LogPosition,
): boolean {
  if (!isVoter(state.configuration, peer)) return false;
  return peer < state.id || !isUpToDate(state.log.last, last);
}

/**
 * Postpones a campaign by half a heartbeat while the disk could not write a vote. Returns whether it
 * did.
 */
export function maybePostponeCampaignForDisk(state: TimingState): boolean {
  if (!(isDiskHanging(state) || isDiskCatchingUp(state))) return false;
  state.electionDeadlineMs = state.nowMs + state.timing.heartbeatMs / 2;
  return true;
}

/**
 * Whether the disk is writing the backlog of a batch that hung. A vote would have to wait for that
 * write, so if the node asked for pre-votes now, its peers might give up before the vote request
 * arrives. This turns false a heartbeat before the current batch would count as hung, so it never
 * prevents a campaign.
 */
function isDiskCatchingUp({ durability, nowMs, timing }: TimingState): boolean {
  return durability.isWriting && durability.lastWriteMs >= timing.electionTimeoutMsMin &&
    durability.writingForMs(nowMs) < timing.electionTimeoutMsMin - timing.heartbeatMs;
}

/**
 * Schedules an early campaign for a leader that a later term has deposed, once that term is durable.
 * Voters that have just heard from this node ignore the candidate of that term, so it may not win.
 * Those that do vote began their syncs when this node did, and get the time for one more.
 */
export function campaignSoonIfDeposed(state: TimingState): void {
  if (!state.isDeposed || !state.durability.holds(state.term, state.votedFor)) return;
  state.votesDueMs = state.nowMs + allowanceForPeerDiskSyncsMs(state, DISK_SYNCS_PER_VOTE - 1);
  campaignSoon(state);
}

/** Postpones this node's next campaign by the time that its peers need to write their votes. */
export function postponeCampaignForVoteSyncs(state: TimingState): void {
  const { durability, nowMs } = state;
  // On a disk that has just turned slow, the last finished batch was still a quick one.
  const hangingMs = isDiskHanging(state) ? durability.writingForMs(nowMs) : 0;
  const graceMs = allowanceForPeerDiskSyncsMs(state, DISK_SYNCS_PER_VOTE, { syncMsMin: hangingMs });
  state.votesDueMs = nowMs + graceMs;
  state.electionDeadlineMs += graceMs;
}

/**
 * Postpones this node's campaign after the first pre-vote that it grants. The peer asks for votes only
 * after a sync, and a rival that began meanwhile would split the vote.
 */
export function onPreVoteGranted(state: TimingState): void {
  if (state.votesDueMs === -Infinity) postponeCampaignForVoteSyncs(state);
}
