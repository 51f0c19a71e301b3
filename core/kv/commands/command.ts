// The commands of the key-value store. `command_table.ts` has a row for each kind.

import type { QuorumTime } from "../../replica/state_machine.ts";
import type { AuthChange } from "../auth/auth_change.ts";
import type { EtcdCommand } from "../etcd/commands.ts";
import type { MemberQuota } from "../memory/member_quotas.ts";
import type { AtomicWriteRequest } from "./atomic_write.ts";
import type { TxnRequest } from "./operation.ts";
import type { RequestKey } from "./request_key.ts";

/** A command in the log. */
export type Command =
  | TxnCommand
  | OpenSessionCommand
  | CompactCommand
  | LeaderCommand
  | LeaseCommand
  | AuthCommand
  | AtomicWriteCommand
  | EtcdCommand;

/** Executes an atomic write of Deno KV: checks, and mutations that are applied if all checks hold. */
export interface AtomicWriteCommand extends AtomicWriteRequest, Idempotent {
  /** The kind of command. */
  readonly kind: "atomic_write";
}

/**
 * Changes the access settings, roles or tokens. It advances the revision, so that watches wake up
 * and their permissions are checked again.
 */
export interface AuthCommand {
  /** The kind of command. */
  readonly kind: "auth";
  /** The change of settings, of a role or of a token. */
  readonly change: AuthChange;
}

/** The optional request key of the commands that a client can retry safely. */
export interface Idempotent {
  /**
   * Identifies the request, so that a retry gets the result of the first execution. Without it, a
   * retry is executed again.
   */
  readonly once?: RequestKey;
}

/**
 * Executes a transaction: evaluates its comparisons, and runs one of its two branches atomically,
 * at one revision.
 */
export interface TxnCommand extends TxnRequest, Idempotent {
  /** The kind of command. */
  readonly kind: "commit";
}

/** Opens a client session. Within it, a command that is retried takes effect only once. */
export interface OpenSessionCommand {
  /** The kind of command. */
  readonly kind: "open_session";
}

/** Compacts the history before a revision. */
export interface CompactCommand extends Idempotent {
  /** The kind of command. */
  readonly kind: "compact";
  /** The first revision that remains readable: after the last compaction, at most the current one. */
  readonly revision: number;
}

/** A maintenance command that only the leader proposes, on its own initiative. */
export type LeaderCommand =
  | MaintainCommand
  | SetVersionCommand
  | SetTimeCommand
  | SetQuotasCommand
  | SetStoreIdCommand;

/**
 * Raises the version of the state (the cluster version). The leader proposes it once every member
 * has agreed to that version.
 */
export interface SetVersionCommand {
  /** The kind of command. */
  readonly kind: "set_version";
  /** The new version of the state. */
  readonly version: number;
}

/**
 * Sets the store's date to a time that the clocks of a quorum have reached, and deletes keys whose
 * expiry deadline has passed by then. Some may be left for a later `set_time`.
 */
export interface SetTimeCommand extends QuorumTime {
  /** The kind of command. */
  readonly kind: "set_time";
}

/** Records each member's memory quota in the replicated state. */
export interface SetQuotasCommand {
  /** The kind of command. */
  readonly kind: "set_quotas";
  /** The memory quota of each member that has one. */
  readonly quotas: readonly MemberQuota[];
}

/** Sets the store's random id. It has no effect if the store already has one. */
export interface SetStoreIdCommand {
  /** The kind of command. */
  readonly kind: "set_store_id";
  /** The id, as 16 lower-case hex digits. */
  readonly id: string;
}

/** The leader's periodic command: expires leases and compacts history. */
export interface MaintainCommand {
  /** The kind of command. */
  readonly kind: "maintain";
  /** The revision to compact to, or 0 for no compaction. */
  readonly compactRevision: number;
}

/** A command for one lease. */
export type LeaseCommand = LeaseGrantCommand | LeaseKeepAliveCommand | LeaseRevokeCommand;

/** Grants a lease. */
export interface LeaseGrantCommand extends Idempotent {
  /** The kind of command. */
  readonly kind: "lease_grant";
  /** The lease's id, or 0 to let the store choose one. */
  readonly lease: number;
  /** The time to live, in milliseconds. */
  readonly ttlMs: number;
}

/** Renews a lease. */
export interface LeaseKeepAliveCommand extends Idempotent {
  /** The kind of command. */
  readonly kind: "lease_keep_alive";
  /** The id of the lease. */
  readonly lease: number;
}

/** Revokes a lease and deletes its keys. */
export interface LeaseRevokeCommand extends Idempotent {
  /** The kind of command. */
  readonly kind: "lease_revoke";
  /** The id of the lease. */
  readonly lease: number;
}

/**
 * Returns the session reference or idempotency key by which a retry of the command is recognized,
 * if it has one.
 */
export function requestKeyOf(command: Command): RequestKey | undefined {
  return "once" in command ? command.once : undefined;
}
