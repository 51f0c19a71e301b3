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
  /** Longest such time. */
  readonly electionTimeoutMsMax: number;
  /**
   * Shortest silence after which a follower suspects a leader whose messages have been regular, and
   * starts a pre-vote. Without it, and with lease reads, the follower waits for the election timeout.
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
  /** Its id. */
  readonly id: NodeId;
  /** The id of its data directory; absent if directories are never lost. */
  readonly incarnation?: string;
  /** The configuration before the first entry, unless there is a snapshot. */
  readonly initialConfiguration: Configuration;
  /** The state that storage recovered. */
  readonly recovered: DurableState;
  /**
   * The last applied entry that storage has recorded, or null. If the log has that entry, the node
   * commits it without a leader. A host that keeps no such record omits the option.
   */
  readonly lastApplied?: LogPosition | null;
  /** Its timeouts. */
  readonly timing: RaftTiming;
  /** Its flow control. */
  readonly windows: FlowControlOptions;
  /** Source of the random election timeouts. */
  readonly random: Random;
  /** Whether a command takes far less than `suspicionMsMin` to apply. Default: each does. */
  readonly isQuick?: (payload: Uint8Array) => boolean;
  /** Whether every member reads {@linkcode Configuration.index}. Without it, no leader writes that. */
  readonly indexesConfigurations?: () => boolean;
  /** Whether a learner that has caught up may become a voter. Without it, catching up is enough. */
  readonly mayPromote?: (learner: NodeId) => boolean;
  /** The time of the start. */
  readonly now: Instant;
}

/** The default timeouts. */
export const DEFAULT_TIMING: RaftTiming = {
  heartbeatMs: 100,
  electionTimeoutMsMin: 1_000,
  electionTimeoutMsMax: 2_000,
};

/** The default timeouts, and followers that suspect a silent leader sooner. */
export const ADAPTIVE_TIMING: RaftTiming = { ...DEFAULT_TIMING, suspicionMsMin: 500 };

/** The default flow control, for a local network. */
export const DEFAULT_FLOW_CONTROL: FlowControlOptions = {
  inFlightMessagesMax: 64,
  inFlightBytesMax: 8 * 1024 * 1024,
  appendBytesMax: 1024 * 1024,
  uncommittedBytesMax: 64 * 1024 * 1024,
};

/** The same for a leader that defers messages when it is busy, as that of a server does. */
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
