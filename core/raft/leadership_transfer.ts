// Leadership transfer (thesis §3.10). The leader refuses proposals until the target has the whole
// log, and then asks it to campaign. If no leader is elected within an election timeout and the
// time of the target's syncs, it continues to lead.

import { isVoter } from "./membership/configuration.ts";
import type { NodeId } from "./ids.ts";
import type { Progress } from "./progress.ts";
import { graceMsFor } from "./timing/slow_disk.ts";
import { isRecentlyActive, type LeaderState, type NodeState } from "./state.ts";

/** The target finishes its present batch, then writes the rest of the log, and then its vote. */
const TARGET_SYNCS = 3;

/**
 * Starts a transfer to `target`, or to the nearest active voter that keeps up. A second request
 * neither replaces nor prolongs it, since repeated requests would block writes for good.
 *
 * @returns Whether a transfer to such a target is in progress.
 */
export function beginTransfer<Token>(state: NodeState<Token>, target: NodeId | null): boolean {
  const { role } = state;
  if (role.kind !== "leader") return false;
  if (role.transfer !== null) return target === null || target === role.transfer.target;
  if (state.nowMs < role.transferNotBeforeMs) return false;
  const voters = [...role.progress.values()]
    .filter((progress) => isVoter(state.configuration, progress.id))
    .filter((progress) => target === null || progress.id === target)
    .filter((progress) => isRecentlyActive(state, progress))
    .sort((a, b) =>
      Number(isReplicating(b)) - Number(isReplicating(a)) || b.matchIndex - a.matchIndex
    );
  const [best] = voters;
  if (best === undefined) return false;
  const [chosen = best] = voters.filter((each) => keepsUp(each, { best, nowMs: state.nowMs }))
    .sort((a, b) => a.roundTripMs - b.roundTripMs);
  role.transfer = {
    target: chosen.id,
    deadlineMs: state.nowMs + state.timing.electionTimeoutMsMin +
      graceMsFor(state, TARGET_SYNCS),
    asked: false,
  };
  return true;
}

/** Whether a follower has the log of the `best` one, or stores entries within a round trip after it. */
function keepsUp(progress: Progress, { best, nowMs }: { best: Progress; nowMs: number }): boolean {
  if (!isReplicating(progress)) return false;
  if (progress.matchIndex === best.matchIndex) return true;
  const lagMs = progress.appendTimer.durationMsAt(nowMs) - best.appendTimer.durationMsAt(nowMs);
  return progress.maySend() && best.roundTripMs < Infinity && lagMs <= best.roundTripMs;
}

/** A follower whose connection has just broken is still active, but the leader only probes it. */
function isReplicating({ state }: Progress): boolean {
  return state.kind === "replicate";
}

/** Asks the target to campaign once it has the whole log. */
export function advanceTransfer<Token>(state: NodeState<Token>): void {
  const { role } = state;
  if (role.kind !== "leader" || role.transfer === null || role.transfer.asked) return;
  const target = role.progress.get(role.transfer.target);
  if (target?.matchIndex !== state.log.lastIndex) return;
  role.transfer.asked = true;
  role.lease.isRevoked = true;
  state.outbox.send(target.id, { type: "timeout_now", term: state.term });
}

/** Ends a transfer that timed out. The next one waits for a heartbeat, so that writes continue. */
export function expireTransfer(state: NodeState<unknown>, leader: LeaderState<unknown>): void {
  if (leader.transfer === null || state.nowMs < leader.transfer.deadlineMs) return;
  leader.transfer = null;
  leader.transferNotBeforeMs = state.nowMs + state.timing.heartbeatMs;
}
