// Linearizable reads on the leader (ReadIndex, thesis §6.4).

import type { NodeId } from "../ids.ts";
import { broadcastHeartbeat, hasCommittedInTerm, progressOf, sendHeartbeat } from "../leader.ts";
import { quorumValue } from "../quorum.ts";
import type { LeaderState, NodeState } from "../state.ts";
import { isRoundDeferred } from "../timing/deferral.ts";
import { holdsLease } from "./leader_lease.ts";

/** Options of a linearizable read. */
export interface ReadOptions {
  /** Whether a lease is enough to confirm the leader. */
  readonly lease: boolean;
  /** The follower that serves the read, if this node does not. */
  readonly from?: NodeId;
}

/**
 * Starts a linearizable read (ReadIndex, thesis §6.4). A read that accepts the leader's lease
 * becomes safe at once if the leader holds one; any other waits for {@linkcode confirmReads}.
 */
export function readIndex<Token>(
  state: NodeState<Token>,
  token: Token,
  proof: ReadOptions,
): void {
  const { role } = state;
  const asking = proof.from === undefined ? null : progressOf(state, proof.from);
  if (asking !== null) asking.deferral.lastReadMs = state.nowMs;
  if (role.kind !== "leader") state.outbox.abandoned.push(token);
  else if (proof.lease && hasCommittedInTerm(state) && holdsLease(state, role)) {
    state.outbox.grants.push({ token, index: state.commitIndex, proof: "lease" });
  } else role.reads.add(token);
}

/**
 * Confirms the reads whose heartbeats a quorum has answered: this node still led after they
 * arrived. Starts a round of heartbeats for the reads that wait.
 */
export function confirmReads<Token>(state: NodeState<Token>): void {
  const { role } = state;
  if (role.kind !== "leader") return;
  for (;;) {
    if (!role.reads.isOpen) {
      if (!role.reads.hasWaiting || !hasCommittedInTerm(state)) return;
      role.reads.startRound(state.commitIndex);
      announceRound(state, role);
    }
    const quorumRound = quorumValue(
      state.configuration,
      (id) => id === state.id ? Infinity : role.progress.get(id)?.ackedRound ?? 0,
    );
    if (quorumRound < role.reads.round) return;
    state.outbox.grants.push(...role.reads.endRound());
  }
}

/**
 * Asks for the confirmation of a new round of reads. If it closely follows the last one, the leader
 * asks only the followers that have answered that: they are the fastest quorum.
 */
function announceRound<Token>(state: NodeState<Token>, leader: LeaderState<Token>): void {
  const isBusy = isRoundDeferred(state, leader);
  leader.roundStartedMs = state.nowMs;
  if (!isBusy) return broadcastHeartbeat(state, leader);
  for (const progress of leader.progress.values()) {
    if (progress.ackedRound >= leader.reads.round - 1) sendHeartbeat(state, leader, progress);
    else progress.deferral.lacksRound = true;
  }
}
