// Decides when a leader gives up its leadership. Stepping down is always safe.

import { quorumValue } from "../quorum.ts";
import type { StepDownReason } from "../state.ts";
import { diskReasonToStepDown } from "./slow_disk.ts";
import type { LeaderStateForTiming, TimingState } from "./timing_state.ts";

/**
 * Returns why the leader should step down now: it has lost its quorum, or its disk is much slower
 * than the followers' or has stalled. Null otherwise.
 */
export function reasonToStepDown(
  state: TimingState,
  leader: LeaderStateForTiming,
): StepDownReason | null {
  return isQuorumActive(state, leader) ? diskReasonToStepDown(state, leader) : "no_quorum";
}

/**
 * Whether a quorum has responded within the longest election timeout (check-quorum, thesis §6.2).
 * Without one, another node may lead by now, and clients are better served there.
 */
function isQuorumActive(state: TimingState, leader: LeaderStateForTiming): boolean {
  const contact = quorumValue(
    state.configuration,
    (id) => id === state.id ? Infinity : leader.progress.get(id)?.lastContactMs ?? -Infinity,
  );
  return state.nowMs - contact < state.timing.electionTimeoutMsMax;
}
