// The versions of the replicated state ("cluster versions"), and the peer protocol version of each.
//
// A version of the state says which entries the log may hold, what they mean, and how snapshots are
// written. It never decreases. An older release skips a command that it does not know, and the
// handshake is the only place to refuse that release. So each state version comes with a new
// version of the peer protocol.
//
// A cluster runs at `OLDEST_RUNNING_VERSION` or later. The earlier versions remain for stored data:
// an entry keeps the meaning of the version at its index, and a snapshot is written in the format of
// its own version. An empty state begins at version 1, like the oldest logs. So only an entry raises
// the version, and loading or restoring a state never does.

import { invariant } from "./assert.ts";

/** A version of the replicated state, and the first peer protocol version whose nodes support it. */
interface StateAndPeerVersion {
  /** The version of the state, which users know as the cluster version. */
  readonly state: number;
  /** The version of the peer protocol. */
  readonly peer: number;
}

/** The name of a state version, after the feature that it adds. */
export type VersionName =
  | "first"
  | "extended"
  | "deadlines"
  | "etcd"
  | "proposalIds"
  | "storeId"
  | "machineVersions"
  | "resumableWatches"
  | "logHistory"
  | "contentHashes"
  | "safeRetries";

/**
 * All state versions, oldest first. From `deadlines` on, a cluster enters each by applying a
 * `set_version` command.
 */
export const VERSIONS: Readonly<Record<VersionName, StateAndPeerVersion>> = {
  /** Keys, transactions, sessions and leases. */
  first: { state: 1, peer: 2 },
  /**
   * Adds access tokens, the audit and Deno KV. A cluster enters this version when it first uses any
   * of them.
   */
  extended: { state: 2, peer: 3 },
  /**
   * Adds deadlines, expiry by the clocks of a quorum, and a shared memory quota that counts real
   * sizes. Members exchange reports.
   */
  deadlines: { state: 3, peer: 4 },
  /** etcd's transactions, leases and compaction. */
  etcd: { state: 4, peer: 5 },
  /** Adds proposal ids to log entries, and the log index of the configuration to snapshots. */
  proposalIds: { state: 5, peer: 6 },
  /** Adds the store id, a random id that distinguishes stores with the same cluster id. */
  storeId: { state: 6, peer: 7 },
  /**
   * Adds versions and a second snapshot format for custom state machines. The key-value store is
   * unchanged.
   */
  machineVersions: { state: 7, peer: 8 },
  /** The table of compacted deletions, by which etcd's watches resume from before a compaction. */
  resumableWatches: { state: 8, peer: 9 },
  /**
   * Snapshot headers record when the log began and where its recent terms began. A restore skips
   * ahead in the lease ids.
   */
  logHistory: { state: 9, peer: 10 },
  /**
   * Members compare hashes of their contents. The formats of the log and of snapshots are
   * unchanged.
   */
  contentHashes: { state: 10, peer: 11 },
  /**
   * The store drops responses before idempotency keys, and limits each session to half of the memory
   * of all. A custom state machine keeps its state if `apply` returns none.
   */
  safeRetries: { state: 11, peer: 12 },
};

/**
 * The oldest version at which a cluster accepts commands. Nodes link only from its peer protocol on,
 * so a leader raises an older state to it without asking the members.
 */
export const OLDEST_RUNNING_VERSION: StateAndPeerVersion = VERSIONS.safeRetries;

/** The newest version that this release reads. */
export const LATEST_VERSION: StateAndPeerVersion = Object.values(VERSIONS).at(-1)!;

/**
 * Returns the oldest peer protocol version whose nodes support `stateVersion`.
 *
 * @throws {InvariantViolation} if this release does not know the version
 */
export function oldestPeerProtocolFor(stateVersion: number): number {
  const version = Object.values(VERSIONS).find(({ state }) => state === stateVersion);
  invariant(version !== undefined, "The version of the state is known");
  return version.peer;
}

/**
 * The property under which a state machine exposes the state version that it has applied. It is a
 * symbol, so that a custom state machine cannot have it by accident.
 */
export const APPLIED_VERSION: unique symbol = Symbol("applied version");

/**
 * Returns the state version that a state machine has applied. A node may write the formats of that
 * version. A state machine without a `set_version` command stays at the oldest running version.
 */
export function appliedVersionOf(machine: object): number {
  return APPLIED_VERSION in machine
    ? machine[APPLIED_VERSION] as number
    : OLDEST_RUNNING_VERSION.state;
}
