// Compares the states of the replicas. At most once per heartbeat, the leader sends the hash of its
// state after the last applied entry. A replica with another hash requests the hashes of all members,
// since the leader may be the one that is wrong. A replica stops if no majority shares its hash.
//
// Hashes are cumulative: states that differ once differ after every later entry. Lost messages and
// skipped entries therefore only delay the detection.

import type { Configuration } from "../../raft/membership/configuration.ts";
import type { LogIndex, NodeId } from "../../raft/ids.ts";
import type { Role, StateHash } from "../../raft/message.ts";
import { type VoteResult, voteResult } from "../../raft/quorum.ts";
import { StateDivergedError } from "../../raft/errors.ts";
import type { ReplicaOutput } from "../output.ts";
import type { StateMachine } from "../state_machine.ts";

/** The hashes that the members have reported for the state after one log entry. */
interface MemberHashesAtIndex {
  /**
   * This replica's hash, or null if it has not applied the entry yet, or was already past it when
   * the first hash for it arrived.
   */
  own: string | null;
  /** The hashes that other members have sent. */
  readonly heard: Map<NodeId, string>;
  /** The members that wait for this replica's hash. */
  readonly askers: Set<NodeId>;
  /** Whether a majority has this replica's hash. */
  isConfirmed: boolean;
}

/**
 * A checkpoint at which another member's hash differs. It is kept until a majority decides which
 * hash is right.
 */
interface UndecidedHashMismatch {
  readonly own: string;
  readonly checkpoint: MemberHashesAtIndex;
  sinceMs: number | null;
  askDueMs: number;
}

/** The parts of the Raft node that the checker reads. */
interface RaftNodeView {
  readonly id: NodeId;
  readonly role: Role;
  readonly configuration: Configuration;
}

/** The current time, applied index and connections, which both checkers need to compare hashes. */
export interface HashComparisonContext {
  readonly nowMs: number;
  /** The last applied entry, or null while a received snapshot replaces the state. */
  readonly appliedIndex: LogIndex | null;
  readonly isUp: (peer: NodeId) => boolean;
}

/** Maximum number of checkpoints to keep, enough for a few seconds. */
const HASH_CHECKPOINTS_MAX = 64;

/** Heartbeats after which the leader sends the same hash again, for members that missed it. */
const HASH_RESEND_HEARTBEATS = 10;

/** Heartbeats for which a replica with a mismatch waits for missing votes before it stops. */
const MISMATCH_WAIT_HEARTBEATS_MAX = 30;

/**
 * Detects diverged state machines by comparing this replica's `stateHash` with those of the other
 * members.
 */
export class StateHashDivergenceChecker {
  readonly #machine: StateMachine<unknown>;
  readonly #heartbeatMs: number;
  readonly #output: ReplicaOutput<unknown>;
  readonly #checkpoints = new Map<LogIndex, MemberHashesAtIndex>();
  readonly #mismatches = new Map<LogIndex, UndecidedHashMismatch>();
  #announcedIndex = 0;
  #announcedMs = -Infinity;

  /** Creates a checker. It does nothing if the machine has no `stateHash`. */
  constructor(
    machine: StateMachine<unknown>,
    { heartbeatMs, output }: {
      readonly heartbeatMs: number;
      readonly output: ReplicaOutput<unknown>;
    },
  ) {
    this.#machine = machine;
    this.#heartbeatMs = heartbeatMs;
    this.#output = output;
  }

  /** Notes the hash after the entry at `index`, or after a snapshot that ends there. */
  onApplied(index: LogIndex): void {
    const checkpoint = this.#checkpoints.get(index);
    if (checkpoint !== undefined) this.#record(index, checkpoint);
  }

  /** Handles the hash of a peer. */
  onMessage(from: NodeId, { index, hash, asks }: StateHash, appliedIndex: LogIndex | null): void {
    if (this.#machine.stateHash === undefined) return;
    const checkpoint = this.#checkpointAt(index);
    checkpoint.heard.set(from, hash);
    if (asks) checkpoint.askers.add(from);
    if (checkpoint.own === null && index === appliedIndex) this.#record(index, checkpoint);
    else this.#compare(index, checkpoint);
  }

  /**
   * Sends the hashes that are due and decides mismatches.
   *
   * @returns Whether to call it again soon. The other members must receive the hash of this replica
   *   before it stops.
   * @throws {StateDivergedError} if another member's hash differs, and no majority has confirmed
   *   this replica's in time
   */
  flush(node: RaftNodeView, context: HashComparisonContext): boolean {
    if (node.role === "leader") this.#maybeAnnounce(node, context);
    let hasMore = false;
    if (this.#mismatches.size > 0) this.#confirmEarlier(node);
    for (const [index, mismatch] of this.#mismatches) {
      hasMore ||= mismatch.sinceMs === null;
      this.#decide(index, { mismatch, node, context });
    }
    return hasMore;
  }

  #maybeAnnounce(
    node: RaftNodeView,
    { nowMs, appliedIndex, isUp }: HashComparisonContext,
  ): void {
    if (appliedIndex === null || appliedIndex === 0) return;
    const intervalHeartbeats = appliedIndex > this.#announcedIndex ? 1 : HASH_RESEND_HEARTBEATS;
    if (nowMs - this.#announcedMs < intervalHeartbeats * this.#heartbeatMs) return;
    if (this.#machine.stateHash === undefined) return;
    const checkpoint = this.#checkpointAt(appliedIndex);
    this.#record(appliedIndex, checkpoint);
    this.#announcedIndex = appliedIndex;
    this.#announcedMs = nowMs;
    this.#send(node, { index: appliedIndex, hash: checkpoint.own, asks: false, isUp });
  }

  /**
   * Resolves the mismatches up to the last entry at which a majority has this replica's hash.
   * Hashes are cumulative, so members that agree there also agreed at all earlier entries. This is
   * needed because a member that had already passed an entry when it was asked can only report its
   * hash for a later one.
   */
  #confirmEarlier(node: RaftNodeView): void {
    // Lower than any index, also that of the initial state.
    let through = -1;
    for (const [index, checkpoint] of this.#checkpoints) {
      if (index <= through || tallyVotesForOwnHash(node, checkpoint) !== "won") continue;
      checkpoint.isConfirmed = true;
      through = index;
    }
    for (const [index, { checkpoint }] of this.#mismatches) {
      if (index > through) continue;
      checkpoint.isConfirmed = true;
      this.#mismatches.delete(index);
    }
  }

  #decide(
    index: LogIndex,
    { mismatch, node, context }: {
      readonly mismatch: UndecidedHashMismatch;
      readonly node: RaftNodeView;
      readonly context: HashComparisonContext;
    },
  ): void {
    const { own, checkpoint } = mismatch;
    const { nowMs, isUp } = context;
    const vote = tallyVotesForOwnHash(node, checkpoint);
    if (vote === "won") {
      checkpoint.isConfirmed = true;
      this.#mismatches.delete(index);
      return;
    }
    const isNew = mismatch.sinceMs === null;
    const waitedMs = nowMs - (mismatch.sinceMs ??= nowMs);
    const isOver = vote === "lost" || waitedMs >= MISMATCH_WAIT_HEARTBEATS_MAX * this.#heartbeatMs;
    if (isOver && !isNew) throw new StateDivergedError({ index, own, heard: checkpoint.heard });
    if (nowMs < mismatch.askDueMs) return;
    mismatch.askDueMs = nowMs + this.#heartbeatMs;
    this.#send(node, { index, hash: own, asks: true, isUp });
    const [newest] = [...this.#checkpoints].filter(([at, { own }]) => at > index && own !== null)
      .sort(([a], [b]) => b - a);
    if (newest === undefined) return;
    this.#send(node, { index: newest[0], hash: newest[1].own, asks: true, isUp });
  }

  #record(index: LogIndex, checkpoint: MemberHashesAtIndex): void {
    checkpoint.own ??= this.#machine.stateHash ?? null;
    this.#compare(index, checkpoint);
  }

  /** Sends the hash to the members that wait for it, and looks for a mismatch. */
  #compare(index: LogIndex, checkpoint: MemberHashesAtIndex): void {
    const { own, heard, askers } = checkpoint;
    if (own === null) return;
    const message: StateHash = { type: "state_hash", index, hash: own, asks: false };
    for (const to of askers) this.#output.send(to, message);
    askers.clear();
    if (checkpoint.isConfirmed || this.#mismatches.has(index)) return;
    if (heard.values().every((hash) => hash === own)) return;
    this.#mismatches.set(index, { own, checkpoint, sinceMs: null, askDueMs: -Infinity });
  }

  #send(
    { id, configuration }: RaftNodeView,
    { index, hash, asks, isUp }:
      & Pick<StateHash, "index" | "asks">
      & Pick<HashComparisonContext, "isUp">
      & {
        readonly hash: string | null;
      },
  ): void {
    if (hash === null) return;
    const message: StateHash = { type: "state_hash", index, hash, asks };
    for (const { id: to } of configuration.members) {
      if (to !== id && isUp(to)) this.#output.send(to, message);
    }
  }

  #checkpointAt(index: LogIndex): MemberHashesAtIndex {
    const known = this.#checkpoints.get(index);
    if (known !== undefined) return known;
    const checkpoint: MemberHashesAtIndex = {
      own: null,
      heard: new Map(),
      askers: new Set(),
      isConfirmed: false,
    };
    this.#checkpoints.set(index, checkpoint);
    if (this.#checkpoints.size > HASH_CHECKPOINTS_MAX) {
      const [oldest] = this.#checkpoints.keys();
      // A mismatch there remains: #mismatches has its own reference.
      if (oldest !== undefined) this.#checkpoints.delete(oldest);
    }
    return checkpoint;
  }
}

/**
 * Returns whether a majority shares this replica's hash at a checkpoint. Each member's hash counts
 * as a vote for or against it.
 */
function tallyVotesForOwnHash(node: RaftNodeView, { own, heard }: MemberHashesAtIndex): VoteResult {
  if (own === null) return "open";
  const votes = new Map(heard.entries().map(([peer, hash]) => [peer, hash === own]));
  return voteResult(node.configuration, votes.set(node.id, true));
}
