// Leader leases, which are off by default. A voter that responds to a heartbeat promises not to vote for
// another node for an election timeout. A leader with a quorum of such promises serves reads without
// asking again. Rules list the exceptions.
//
// Check-quorum alone is no lease. The leader's timer starts when responses arrive, but the voters'
// timers start earlier, and a voter that restarts or changes its term forgets its leader. So each
// voter states its promise, and the leader counts on it until:
//
//     sent at + min(promised, own electionTimeoutMsMin) - leaseDriftMs
//
// Members with different settings may therefore get no lease, but serve no stale read. Leases
// assume:
//
// 1. Two monotonic clocks drift apart by at most `leaseDriftMs` within `electionTimeoutMsMin`.
//    Quartz drifts by 0.02 % and NTP slews by 0.05 %, so 100 ms is ample for a second.
// 2. The monotonic clock keeps running. It does while a process is paused, but not while its
//    machine is suspended or migrated. `dropLeaseOnClockJump` is a safeguard against that, and no
//    guarantee.
// 3. A voter that restarts with leases off or a shorter timeout stays down for its old
//    `electionTimeoutMsMin`, since it forgets its promise.

import { quorumValue } from "../quorum.ts";
import type { HeartbeatResponse } from "../message.ts";
import type { Progress } from "../progress.ts";
import type { LeaderState, LeaseState, NodeState } from "../state.ts";

/** Creates the lease of a new leader, which no voter has granted yet. */
export function newLease(now: { readonly nowMs: number; readonly systemMs: number }): LeaseState {
  const { nowMs: monotonicMs, systemMs } = now;
  return {
    beganMs: monotonicMs,
    fromMs: monotonicMs,
    minClockOffsetMs: systemMs - monotonicMs,
    isRevoked: false,
  };
}

/**
 * Promises the leader that this node will not vote for another node until the lease ends, except in
 * a leadership transfer.
 *
 * @returns The length of the lease in milliseconds; 0 if leases are off.
 */
export function promiseLeaseToLeader(state: NodeState<unknown>): number {
  const { leaseDriftMs, electionTimeoutMsMin } = state.timing;
  if (leaseDriftMs === undefined) return 0;
  state.leaseUntilMs = state.nowMs + electionTimeoutMsMin;
  return Math.floor(electionTimeoutMsMin);
}

/**
 * Whether this node has promised a lease that has not ended. The promise holds in later terms and
 * after a broken connection. It also holds across a restart, because a starting node waits for the
 * length of a lease before it votes.
 */
export function hasPromisedNotToVote(state: NodeState<unknown>): boolean {
  return state.nowMs < state.leaseUntilMs;
}

/**
 * Returns the `sentAtMs` of a heartbeat: the whole milliseconds since this node became leader, or 0
 * if neither leases nor deferral need the time.
 */
export function heartbeatTimestampMs(state: NodeState<unknown>, lease: LeaseState): number {
  const isTimed = state.timing.leaseDriftMs !== undefined ||
    state.windows.deferralMsMax !== undefined;
  return isTimed ? Math.floor(state.nowMs - lease.beganMs) : 0;
}

/**
 * Extends the lease that a follower has promised in a heartbeat response. The leader counts it from
 * the time at which it sent the heartbeat.
 */
export function renewLease(
  state: NodeState<unknown>,
  heartbeat: {
    readonly lease: LeaseState;
    readonly progress: Progress;
    readonly response: HeartbeatResponse;
  },
): void {
  const { lease, progress, response } = heartbeat;
  const { leaseDriftMs, electionTimeoutMsMin } = state.timing;
  const sentAtMs = lease.beganMs + response.sentAtMs;
  if (leaseDriftMs === undefined || response.withheldMs === 0 || sentAtMs < lease.fromMs) return;
  // The allowed drift is that within this node's timeout, so a longer lease is cut to that.
  const withheldMs = Math.min(response.withheldMs, electionTimeoutMsMin);
  progress.leaseUntilMs = Math.max(
    progress.leaseUntilMs,
    sentAtMs + withheldMs - leaseDriftMs,
  );
}

/**
 * Drops the lease if the system clock advanced further than the monotonic one. The machine was
 * probably suspended, and its monotonic clock stopped.
 */
export function dropLeaseOnClockJump<Token>(
  state: NodeState<Token>,
  leader: LeaderState<Token>,
): void {
  const { lease, progress } = leader;
  const clockOffsetMs = state.systemMs - state.nowMs;
  if (clockOffsetMs - lease.minClockOffsetMs <= (state.timing.leaseDriftMs ?? Infinity)) {
    lease.minClockOffsetMs = Math.min(lease.minClockOffsetMs, clockOffsetMs);
    return;
  }
  lease.fromMs = state.nowMs;
  lease.minClockOffsetMs = clockOffsetMs;
  for (const each of progress.values()) each.leaseUntilMs = -Infinity;
}

/** Whether no other node can lead now. The caller must also have committed an entry of its term. */
export function holdsLease<Token>(state: NodeState<Token>, leader: LeaderState<Token>): boolean {
  const { lease, transfer, progress } = leader;
  if (state.timing.leaseDriftMs === undefined) return false;
  // The target of a leadership transfer is elected in spite of leases, and may receive the request
  // long after the transfer has ended.
  if (lease.isRevoked || transfer !== null) return false;
  // A leader that is being removed: the remaining voters could elect another.
  if (!state.configuration.voters.includes(state.id)) return false;
  const untilMs = quorumValue(
    state.configuration,
    (id) => id === state.id ? Infinity : progress.get(id)?.leaseUntilMs ?? -Infinity,
  );
  return state.nowMs < untilMs;
}
