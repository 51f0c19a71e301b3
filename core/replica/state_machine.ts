// The interface of a replicated state machine.

import type { Entry } from "../raft/entry.ts";
import type { Random } from "../random.ts";
import type { WithView } from "./state_view.ts";

/**
 * A deterministic state machine. Its state depends on the applied entries alone: not on a clock, randomness
 * or anything local. Equal logs give equal results and, byte for byte, equal snapshots. The replica calls
 * all methods synchronously, one at a time.
 */
export interface StateMachine<Result> {
  /**
   * Returns a command that is due because time has passed, or null. The leader calls it about once per
   * heartbeat and proposes the command. The command must be safe to apply late, twice, or not at all.
   */
  maintenance?(now: LeaderTime): Uint8Array | null;

  /**
   * Whether a command only deletes data. A leader whose disk is nearly full accepts such commands alone;
   * without this method, it accepts none.
   */
  frees?(payload: Uint8Array): boolean;

  /**
   * Whether a command only keeps a lease alive. It overtakes the commands that wait because the log is
   * full. The leader may ask this of each waiting command in each cycle, so it must be quick.
   */
  isRenewal?(payload: Uint8Array): boolean;

  /**
   * Whether a command always applies in a small fraction of a second, whatever the state. While a
   * command that is not quick is pending, followers wait the full election timeout for a silent
   * leader. Without this method, no command counts as quick.
   */
  isQuick?(payload: Uint8Array): boolean;

  /**
   * The earliest deadline that `maintenance` checks against the clocks of a quorum. Other
   * maintenance may be due sooner. Default: none.
   */
  readonly nextDeadlineMs?: number;

  /**
   * Whether the state needs commands from `maintenance` before it may serve. Other commands and
   * linearizable reads wait meanwhile.
   */
  readonly isOpening?: boolean;

  /** Whether the replica must apply no entry for now, since the machine has no memory for it. */
  readonly isShortOfMemory?: boolean;

  /** Recognizes retries of a command. If omitted, the leader appends every retry as a new entry. */
  readonly copies?: CommandCopies<Result>;

  /** The smallest quota of a member that the state has recorded. Default: none. */
  readonly quotaBytes?: number;

  /**
   * Decides whether the state has memory for a client's command. Without this method, no quota is
   * enforced.
   */
  admit?(payload: Uint8Array, limit: MemoryLimit): Admission;

  /**
   * Whether the state would be full under this memory quota. Without this method, any quota is
   * enough.
   */
  isFullAt?(quotaBytes: number): boolean;

  /** The approximate size of a snapshot. Default: the size of the last one. */
  readonly sizeBytes?: number;

  /** The revision of the state. It grows with each change and never decreases. */
  readonly revision: number;

  /**
   * A cumulative hash of the applied entries and their effects, which snapshots contain. Replicas compare
   * it to detect corruption.
   */
  readonly stateHash?: string;

  /**
   * Applies an entry of kind `command`. The replica passes each committed one once, in the order of the
   * log. If it throws, the node ends.
   */
  apply(entry: Entry): Result;

  /** Encodes a result, so that the leader can send it to another node. */
  encodeResult(result: Result): Uint8Array;

  /**
   * Decodes a result.
   *
   * @throws {DecodeError} if `bytes` contain none
   */
  decodeResult(bytes: Uint8Array): Result;

  /**
   * Returns the present state in slices, generated on demand. Entries may be applied meanwhile. An
   * empty slice stands for a miss of the view.
   */
  snapshot(): WithView<Iterable<Uint8Array>>;

  /** Begins to restore a snapshot. The present state remains until `finish`. */
  restorer(): StateRestorer;

  /**
   * Begins to check a snapshot. The verifier refuses the same bytes as a restorer, but leaves the
   * state unchanged. A node keeps a snapshot only after this check; without this method, it trusts
   * the digest.
   */
  verifier?(): StateRestorer;
}

/**
 * The argument of `StateMachine.maintenance`: the leader's clock, and what it currently knows about
 * the members.
 */
export interface LeaderTime {
  /** The leader's term. */
  readonly term: number;
  /** The leader's wall clock, in milliseconds since 1970. */
  readonly timeMs: number;
  /** Whether the leader's disk is nearly full, so that the state should shrink. */
  readonly isShortOfRoom?: boolean;
  /**
   * The version to which the leader may raise the state: the newest that all members have reported,
   * and at least the oldest one at which a cluster runs.
   */
  readonly stateVersion?: number;
  /**
   * The newest version of a custom state machine that all members declare; 0 if a member's report
   * is missing.
   */
  readonly machineVersion?: number;
  /**
   * The latest time that the clocks of a quorum have reached; null if too few members have reported
   * theirs.
   */
  readonly quorumTime?: QuorumTime | null;
  /** Whether the state includes all entries of earlier leaders. */
  readonly hasAppliedEarlierTerms?: boolean;
  /** The quota that the leader enforces. */
  readonly quotaBytes?: number;
  /** The quotas of all members, ordered by id. */
  readonly quotas?: readonly ReportedQuota[] | undefined;
  /**
   * The leader's source of random numbers. To stay deterministic, they may reach the state only
   * inside a command.
   */
  readonly random?: Random;
}

/** The quota that a member reports. */
export interface ReportedQuota {
  /** The id of the member. */
  readonly id: string;
  /**
   * The member's memory quota. 0 if it has none or its quota is ignored, and null if the leader
   * does not know it.
   */
  readonly bytes: number | null;
}

/** The memory limit against which `StateMachine.admit` checks a command. */
export interface MemoryLimit {
  /** The smallest quota of a member. */
  readonly quotaBytes: number;
  /**
   * The most bytes by which the commands that are admitted, but not applied yet, will grow the
   * state.
   */
  readonly pendingBytes: number;
  /** The total length of the commands that `pendingBytes` is reserved for. Default: `pendingBytes`. */
  readonly pendingPayloadBytes?: number;
}

/**
 * Whether a command may be appended under the memory quota.
 * - A number: the command is admitted, and grows the state by at most this many bytes.
 * - `wait`: pending commands or `maintenance` must end first. Later commands wait behind it.
 * - `refuse`: the state is full.
 */
export type Admission = number | "wait" | "refuse";

/** A time that the system clocks of a quorum have reached. */
export interface QuorumTime {
  /** The time in milliseconds since 1970. */
  readonly timeMs: number;
  /**
   * A revision that was committed before the clocks were read. The time says nothing about later
   * revisions, since the clocks may have been corrected in between.
   */
  readonly revision: number;
}

/**
 * Recognizes a retry ("copy") of a pending command, so that it waits for the original's log entry
 * instead of being appended again. No method may throw.
 */
export interface CommandCopies<Result> {
  /**
   * Returns a non-negative integer that is the same for a command and all its retries, or null if a
   * retry would take effect again.
   */
  hashOf(payload: Uint8Array): number | null;

  /**
   * Whether `payload` is a retry of `first`, which has the same hash, and so may share its result.
   */
  isCopy(payload: Uint8Array, first: Uint8Array): boolean;

  /** Returns the result to give to a retry, given the result of the original command. */
  replayOf(result: Result): Result;
}

/** Restores a snapshot in steps. */
export interface StateRestorer {
  /**
   * Reads the next bytes. Slices may end anywhere.
   *
   * @throws {DecodeError} if they are not the next bytes of a snapshot; the restorer is then unusable
   */
  push(slice: Uint8Array): void;

  /**
   * Replaces the state by the restored one.
   *
   * @throws {DecodeError} if the snapshot is incomplete; the old state then remains
   */
  finish(): void;
}
