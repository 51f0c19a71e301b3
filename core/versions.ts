// The versions of the state, and of the peer protocol that goes with each.
//
// A version of the state says which entries the log may hold, what they mean, and how snapshots are
// written. It never decreases. An older release skips a command that it does not know, and the handshake
// is the only place to refuse that release. So each version of the state has a new version of the protocol.
//
// A cluster that is held below a version keeps the older behaviour:
// - Below 3, `expireIn` acts like `ttl`, and expiry follows the leader's clock. The leader's own quota
//   applies, and cached responses are not evicted to fit it.
// - Below 5, a write fails with `leadership_lost` if a new leader's entries came from the disk of a restarted
//   node. An expected index of the membership can fail once after a node has loaded a snapshot.
// - Below 6, a node deletes only the backups that it has written since its start.
// - Below 7, a program's machine whose state is not JSON keeps its log. Below 8, so does one whose state is
//   more than 1,800 levels deep, and etcd's quiet watches get progress responses.
// - Below 9, nodes judge backups by their positions and times alone.

import { invariant } from "./assert.ts";

/** A version of the state, and the first version of the peer protocol whose nodes read it. */
export interface Version {
  /** The version of the state, which users know as the cluster version. */
  readonly state: number;
  /** The version of the peer protocol. */
  readonly peer: number;
}

/** The names of the versions: what each adds. */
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
  | "contentHashes";

/** All versions, oldest first. From `deadlines` on, the command `set_version` begins each. */
export const VERSIONS: Readonly<Record<VersionName, Version>> = {
  /** Keys, transactions, sessions and leases. */
  first: { state: 1, peer: 2 },
  /** Tokens, the audit and Deno KV. The first use of any of them begins it. */
  extended: { state: 2, peer: 3 },
  /** Deadlines, the time of a quorum, and real sizes. Members exchange reports. */
  deadlines: { state: 3, peer: 4 },
  /** etcd's transactions, leases and compaction. */
  etcd: { state: 4, peer: 5 },
  /** The ids of proposals in entries, and the index of the membership in snapshots. */
  proposalIds: { state: 5, peer: 6 },
  /** The id of the store. */
  storeId: { state: 6, peer: 7 },
  /** The versions and the second snapshot format of a program's state machine. The store has no change. */
  machineVersions: { state: 7, peer: 8 },
  /** The table of compacted deletions, by which etcd's watches resume from before a compaction. */
  resumableWatches: { state: 8, peer: 9 },
  /** The beginning of the log and of its recent terms, in the headers of snapshots. A restore skips ids of leases. */
  logHistory: { state: 9, peer: 10 },
  /** Members compare the hashes of their contents. Log and snapshots have no change. */
  contentHashes: { state: 10, peer: 11 },
};

/** The newest version that this release reads. */
export const LATEST_VERSION: Version = Object.values(VERSIONS).at(-1)!;

/**
 * Returns the oldest version of the peer protocol whose nodes read a version of the state.
 *
 * @throws {InvariantViolation} if this release does not know the version
 */
export function oldestPeerProtocolFor(stateVersion: number): number {
  const version = Object.values(VERSIONS).find(({ state }) => state === stateVersion);
  invariant(version !== undefined, "The version of the state is known");
  return version.peer;
}

/** The key of a machine's applied version. It is a symbol, so that no other machine has it by chance. */
export const APPLIED_VERSION: unique symbol = Symbol("applied version");

/**
 * Returns the version of the state that a machine has applied. A node may write the formats of that
 * version. A machine without `set_version` stays at the first.
 */
export function appliedVersionOf(machine: object): number {
  return APPLIED_VERSION in machine ? machine[APPLIED_VERSION] as number : VERSIONS.first.state;
}
