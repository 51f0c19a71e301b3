// Linearizable reads on the leader (ReadIndex, thesis §6.4).

import type { NodeId } from "../ids.ts";
import { broadcastHeartbeat, hasCommittedInTerm, progressOf, sendHeartbeat } from "../leader.ts";
import { quorumValue } from "../quorum.ts";
import type { LeaderState, NodeState } from "../state.ts";
import { mayReadRoundSkipSlowPeers } from "../timing/deferral.ts";
import { holdsLease } from "./leader_lease.ts";

/** Options of a linearizable read. */
export interface ReadOptions {
  /** Whether the leader may rely on its lease, instead of asking a quorum. */
  readonly lease: boolean;
  /** The follower that serves the read, if this node does not. */
  readonly from?: NodeId;
}

/**
 * Starts a linearizable read (ReadIndex, thesis §6.4). A leader cannot simply read its own state:
 *
 * 1. n1 leads term 3, and is cut off from n2 and n3 without noticing yet.
 * 2. n2 wins term 4, commits x=2, and acknowledges that write.
 * 3. A client then reads x at n1, which would return the old value.
 *
 * So the leader notes its commit index, and sends a round of heartbeats. If a quorum responds, no
 * later leader existed when the read arrived, and the read is safe once the noted index is applied.
 * In step 3, n1 gets no such quorum. {@linkcode confirmReads} runs the rounds. A read that accepts a
 * lease skips them while the leader holds one.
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
 * Releases the reads whose round of heartbeats a quorum has acknowledged, and starts the next round
 * if more reads are waiting. A new leader starts none before its first commit, because until then
 * its commit index may be too low.
 */
export function confirmReads<Token>(state: NodeState<Token>): void {
  const { role } = state;
  if (role.kind !== "leader") return;
  for (;;) {
    if (!role.reads.isOpen) {
      if (!role.reads.hasWaiting || !hasCommittedInTerm(state)) return;
      role.reads.startRound(state.commitIndex);
      sendReadRoundHeartbeats(state, role);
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
 * Sends the heartbeats of a new round of reads. If the round closely follows the last one, the
 * leader at first asks only the followers that have acknowledged that one, since they are the
 * fastest quorum.
 */
function sendReadRoundHeartbeats<Token>(state: NodeState<Token>, leader: LeaderState<Token>): void {
  const isBusy = mayReadRoundSkipSlowPeers(state, leader);
  leader.roundStartedMs = state.nowMs;
  if (!isBusy) return broadcastHeartbeat(state, leader);
  for (const progress of leader.progress.values()) {
    if (progress.ackedRound >= leader.reads.round - 1) sendHeartbeat(state, leader, progress);
    else progress.deferral.lacksRound = true;
  }
}
