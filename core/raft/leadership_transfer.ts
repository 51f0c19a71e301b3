// Leadership transfer (thesis §3.10). The leader refuses proposals until the target has the whole
// log, and then asks it to campaign. If no leader is elected within an election timeout and the
// time of the target's syncs, it continues to lead.

import type { NodeId } from "./ids.ts";
import type { LeaderState, NodeState } from "./state.ts";
import { transferDeadlineMs, transferTargetOf } from "./timing/successor.ts";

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
  const chosen = transferTargetOf(state, role, target);
  if (chosen === null) return false;
  role.transfer = { target: chosen, deadlineMs: transferDeadlineMs(state), asked: false };
  return true;
}

/** Asks the target to campaign once it has the whole log. */
export function maybeSendTimeoutNow<Token>(state: NodeState<Token>): void {
  const { role } = state;
  if (role.kind !== "leader" || role.transfer === null || role.transfer.asked) return;
  const target = role.progress.get(role.transfer.target);
  if (target?.matchIndex !== state.log.lastIndex) return;
  role.transfer.asked = true;
  role.lease.isRevoked = true;
  state.outbox.send(target.id, { type: "timeout_now", term: state.term });
}

/**
 * Ends a transfer that has timed out. The next one may begin only a heartbeat later, so that some
 * writes get through.
 */
export function expireTransfer(state: NodeState<unknown>, leader: LeaderState<unknown>): void {
  if (leader.transfer === null || state.nowMs < leader.transfer.deadlineMs) return;
  leader.transfer = null;
  leader.transferNotBeforeMs = state.nowMs + state.timing.heartbeatMs;
}
