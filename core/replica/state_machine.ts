// The interface of a replicated state machine.

import type { Entry } from "../raft/entry.ts";
import type { Random } from "../random.ts";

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
   * Whether a command takes a small part of a second to apply, in any state. While another one is pending,
   * followers give a silent leader the whole election timeout. Without this method, no command is quick.
   */
  isQuick?(payload: Uint8Array): boolean;

  /** The earliest time of a quorum's clocks at which a command becomes due. Default: never. */
  readonly nextDeadlineMs?: number;

  /** Recognizes the commands that clients send again. Without it, the leader appends every copy. */
  readonly copies?: CommandCopies<Result>;

  /** The smallest quota of a member that the state has recorded. Default: none. */
  readonly quotaBytes?: number;

  /** Decides whether the state has memory for a client's command. Without it, no quota holds. */
  admit?(payload: Uint8Array, limit: MemoryLimit): Admission;

  /** Whether this quota would leave the state no room to grow. Without it, any quota is enough. */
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

  /** Returns the present state in slices, generated on demand. Entries may be applied meanwhile. */
  snapshot(): Iterable<Uint8Array>;

  /** Begins to restore a snapshot. The present state remains until `finish`. */
  restorer(): StateRestorer;

  /**
   * Begins to check a snapshot. The verifier refuses what a restorer would, and leaves the state as it
   * is. A node keeps a snapshot only after this check; without this method, it trusts the digest.
   */
  verifier?(): StateRestorer;
}

/** The leader's time, and what it knows of the members then. */
export interface LeaderTime {
  /** The leader's term. */
  readonly term: number;
  /** The leader's wall clock, in milliseconds since 1970. */
  readonly timeMs: number;
  /** Whether the leader's disk is nearly full, so that the state should shrink. */
  readonly isShortOfRoom?: boolean;
  /** The newest version of the state that all members agree to; 0 if one has not said so. */
  readonly stateVersion?: number;
  /** The newest version of a program's machine that all members declare; 0 if one has not said so. */
  readonly machineVersion?: number;
  /** The time of a quorum's clocks; null if too few members have reported theirs. */
  readonly quorumTime?: QuorumTime | null;
  /** The quota that the leader enforces. */
  readonly quotaBytes?: number;
  /** The quotas of all members, ordered by id. */
  readonly quotas?: readonly ReportedQuota[] | undefined;
  /** The leader's random numbers. They reach the state only within a command. */
  readonly random?: Random;
}

/** The quota that a member reports. */
export interface ReportedQuota {
  /** The id of the member. */
  readonly id: string;
  /** Its quota; 0 if it has none or none that counts, null if the leader does not know. */
  readonly bytes: number | null;
}

/** The memory that a state may take. */
export interface MemoryLimit {
  /** The smallest quota of a member. */
  readonly quotaBytes: number;
  /** The growth of the commands that are admitted and not applied. */
  readonly pendingBytes: number;
}

/**
 * The decision about a command.
 * - A number admits it: the most bytes by which it grows the state.
 * - `wait`: pending commands or `maintenance` must end first. Later commands wait behind it.
 * - `refuse`: the state is full.
 */
export type Admission = number | "wait" | "refuse";

/** A time that the system clocks of a quorum have reached. */
export interface QuorumTime {
  /** The time in milliseconds since 1970. */
  readonly timeMs: number;
  /** A revision that was committed before the clocks were read. They may have been corrected since. */
  readonly revision: number;
}

/** Lets a copy of a command wait for the entry of the first one. No method throws. */
export interface CommandCopies<Result> {
  /** Returns a natural number that all copies share, or null if a copy would take effect again. */
  hashOf(payload: Uint8Array): number | null;

  /** Whether a command repeats an earlier one with the same hash, and may have its result. */
  isCopy(payload: Uint8Array, first: Uint8Array): boolean;

  /** Returns the result of a copy, given that of the first command. */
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
