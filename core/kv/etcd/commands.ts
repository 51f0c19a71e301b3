// The commands of etcd's API, and their encoding after the kind. None has a request key, since etcd
// clients never send a write twice.
//
// ```text
// etcd_txn          branches (txn_codec.ts)
// etcd_lease_grant  lease varint, ttlMs varint, flag, [alias 8 bytes]
// etcd_compact      revision varint
// raise_revision    revision varint
// ```

import type { EtcdTxn } from "./txn.ts";

/** A command for the etcd API, or `raise_revision`. These need version 4 of the state. */
export type EtcdCommand =
  | EtcdTxnCommand
  | EtcdLeaseGrantCommand
  | EtcdCompactCommand
  | RaiseRevisionCommand;

/** Executes a transaction by etcd's rules. */
export interface EtcdTxnCommand extends EtcdTxn {
  /** The kind of command. */
  readonly kind: "etcd_txn";
}

/**
 * Grants a lease for the etcd API, which allows any 64-bit id and a longer time to live than the
 * native API.
 */
export interface EtcdLeaseGrantCommand {
  /** The kind of command. */
  readonly kind: "etcd_lease_grant";
  /** The store's id of the lease, or 0 to let the store choose one. */
  readonly lease: number;
  /** The time to live, in milliseconds. */
  readonly ttlMs: number;
  /** The id by which etcd clients know the lease, if that differs from `lease`. */
  readonly alias?: bigint;
}

/** Compacts the history before a revision, and keeps the events of that revision. */
export interface EtcdCompactCommand {
  /** The kind of command. */
  readonly kind: "etcd_compact";
  /** The first revision that etcd's clients can still read. */
  readonly revision: number;
}

/**
 * Raises the revision of the store and compacts all earlier history, so that its revisions can
 * continue above those of another store. It does nothing if the store has reached that revision.
 */
export interface RaiseRevisionCommand {
  /** The kind of command. */
  readonly kind: "raise_revision";
  /** The new revision; at most {@linkcode RAISED_REVISION_MAX}. */
  readonly revision: number;
}

/** The largest revision that a store can be raised to. It leaves half of the safe integers for writes. */
export const RAISED_REVISION_MAX: number = 2 ** 52;
