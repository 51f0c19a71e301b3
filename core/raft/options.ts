// The options of a Raft node, and their defaults.

import type { Random } from "../random.ts";
import type { Instant } from "./instant.ts";
import type { Configuration } from "./membership/configuration.ts";
import type { LogPosition, NodeId } from "./ids.ts";
import type { DurableState } from "./persist.ts";

/** The protocol's timeouts. */
export interface RaftTiming {
  /** Interval of a leader's heartbeats, in milliseconds. */
  readonly heartbeatMs: number;
  /** Shortest time without a leader until a follower campaigns; also the length of a lease. */
  readonly electionTimeoutMsMin: number;
  /**
   * Longest time without a leader until a follower campaigns, unless a slow disk delays that. A
   * leader steps down if no quorum has responded for this long.
   */
  readonly electionTimeoutMsMax: number;
  /**
   * Shortest silence after which a follower suspects that a leader with regular messages has died,
   * and starts a pre-vote. If this is not given, or lease reads are on, the follower waits for the
   * election timeout.
   */
  readonly suspicionMsMin?: number;
  /**
   * Enables lease reads: the most milliseconds by which the clocks of two members drift apart
   * within `electionTimeoutMsMin`. It must be less than that and equal on all members. A failed
   * leader is then replaced only after that timeout.
   */
  readonly leaseDriftMs?: number;
}

/** Limits of unanswered appends and uncommitted entries. */
export interface FlowControlOptions {
  /** Most unanswered append messages to one follower. */
  readonly inFlightMessagesMax: number;
  /** Most bytes of entries in unanswered appends to one follower. */
  readonly inFlightBytesMax: number;
  /** Most bytes of entries in one append message, unless a single entry is larger. */
  readonly appendBytesMax: number;
  /** Bytes of uncommitted entries beyond which a leader refuses proposals. */
  readonly uncommittedBytesMax: number;
  /**
   * Longest time for which a busy leader defers a message that no client waits for; 0 if not given. If
   * it is given, the leader also times its heartbeats, to tell near followers from far ones.
   */
  readonly deferralMsMax?: number;
}

/** The options of a node. */
export interface RaftOptions {
  /** The id of the node. */
  readonly id: NodeId;
  /** The id of the node's data directory; absent if directories are never lost. */
  readonly incarnation?: string;
  /**
   * The configuration before the first entry, unless there is a snapshot. If it has an index, the
   * cluster counts as founded, and a majority can elect its first leader.
   */
  readonly initialConfiguration: Configuration;
  /** The state that storage recovered. */
  readonly recovered: DurableState;
  /**
   * The last applied entry that storage has recorded, or null. If the log has that entry, the node
   * commits it without a leader. A host that keeps no such record omits the option.
   */
  readonly lastApplied?: LogPosition | null;
  /** The heartbeat interval and the election timeouts. */
  readonly timing: RaftTiming;
  /** The limits on appends in flight and uncommitted entries. */
  readonly windows: FlowControlOptions;
  /**
   * The memory for the newest log entries in bytes; `LIMITS.logMemoryBytes` by default. Older entries
   * leave memory once they are durable. A read from storage returns at most half as much.
   */
  readonly logMemoryBytes?: number | undefined;
  /** Source of the random election timeouts. */
  readonly random: Random;
  /**
   * Returns whether a command takes far less than `suspicionMsMin` to apply. A follower does not
   * suspect a leader that may be applying a slower one. By default, all commands count as quick.
   */
  readonly isQuick?: (payload: Uint8Array) => boolean;
  /**
   * Returns whether every member can read {@linkcode Configuration.index}. A leader writes that
   * field only then.
   */
  readonly indexesConfigurations?: () => boolean;
  /**
   * Returns whether a learner that has caught up may become a voter. By default, catching up is
   * enough.
   */
  readonly mayPromote?: (learner: NodeId) => boolean;
  /** The clock readings at the node's start. */
  readonly now: Instant;
}

/** The default timeouts. */
export const DEFAULT_TIMING: RaftTiming = {
  heartbeatMs: 100,
  electionTimeoutMsMin: 1_000,
  electionTimeoutMsMax: 2_000,
};

/** The default timeouts, with followers that may suspect a silent leader after 500 ms. */
export const ADAPTIVE_TIMING: RaftTiming = { ...DEFAULT_TIMING, suspicionMsMin: 500 };

/** The default flow control, for a local network. */
export const DEFAULT_FLOW_CONTROL: FlowControlOptions = {
  inFlightMessagesMax: 64,
  inFlightBytesMax: 8 * 1024 * 1024,
  appendBytesMax: 1024 * 1024,
  uncommittedBytesMax: 64 * 1024 * 1024,
};

/** The default flow control for a leader that defers messages when it is busy, as a server's does. */
export const DEFERRING_FLOW_CONTROL: FlowControlOptions = {
  ...DEFAULT_FLOW_CONTROL,
  deferralMsMax: 4,
};

/**
 * Validates the timeouts.
 *
 * @throws {RangeError} if a value is out of range or two contradict each other
 */
export function validateRaftOptions(options: RaftOptions): void {
  const { heartbeatMs, electionTimeoutMsMin, electionTimeoutMsMax } = options.timing;
  if (!(heartbeatMs >= 1)) {
    throw new RangeError(`Cannot start the node: heartbeatMs must be at least 1: ${heartbeatMs}`);
  }
  // With a shorter timeout one delayed heartbeat would replace a healthy leader.
  if (!(electionTimeoutMsMin >= 3 * heartbeatMs)) {
    throw new RangeError(
      `Cannot start the node: electionTimeoutMsMin must be at least three heartbeats: ${electionTimeoutMsMin}`,
    );
  }
  if (!(electionTimeoutMsMax > electionTimeoutMsMin)) {
    throw new RangeError(
      `Cannot start the node: electionTimeoutMsMax must exceed electionTimeoutMsMin: ${electionTimeoutMsMax}`,
    );
  }
  const { leaseDriftMs = 1 } = options.timing;
  if (!(leaseDriftMs > 0 && leaseDriftMs < electionTimeoutMsMin)) {
    throw new RangeError(
      `Cannot start the node: leaseDriftMs must lie between 0 and electionTimeoutMsMin: ${leaseDriftMs}`,
    );
  }
}
