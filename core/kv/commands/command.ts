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

/** Executes a write of Deno KV. */
export interface AtomicWriteCommand extends AtomicWriteRequest, Idempotent {
  /** The kind of command. */
  readonly kind: "atomic_write";
}

/** Changes settings, roles or tokens. It takes a revision, so that watches wake and are checked. */
export interface AuthCommand {
  /** The kind of command. */
  readonly kind: "auth";
  /** The change. */
  readonly change: AuthChange;
}

/** Field of the commands that can be made idempotent. */
export interface Idempotent {
  /**
   * Identifies the request, so that a repetition gets the first result. Without it, a repetition takes
   * effect again.
   */
  readonly once?: RequestKey;
}

/** Executes one branch of operations atomically, at one revision. */
export interface TxnCommand extends TxnRequest, Idempotent {
  /** The kind of command. */
  readonly kind: "commit";
}

/** Opens a session, in which a repeated command takes effect once. */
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

/** A command that no client can send. */
export type LeaderCommand =
  | MaintainCommand
  | SetVersionCommand
  | SetTimeCommand
  | SetQuotasCommand
  | SetStoreIdCommand;

/** Raises the version of the state. Every member has agreed to it. */
export interface SetVersionCommand {
  /** The kind of command. */
  readonly kind: "set_version";
  /** The version. */
  readonly version: number;
}

/** Sets the date by the clocks of a quorum, and deletes the keys whose deadline has passed by it. */
export interface SetTimeCommand extends QuorumTime {
  /** The kind of command. */
  readonly kind: "set_time";
}

/** Records the quotas of the members. */
export interface SetQuotasCommand {
  /** The kind of command. */
  readonly kind: "set_quotas";
  /** The quota of each member that has one. */
  readonly quotas: readonly MemberQuota[];
}

/** Gives the store its id, unless it has one. */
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
  /** The id. */
  readonly lease: number;
}

/** Revokes a lease and deletes its keys. */
export interface LeaseRevokeCommand extends Idempotent {
  /** The kind of command. */
  readonly kind: "lease_revoke";
  /** The id. */
  readonly lease: number;
}

/** Returns the request key of a command, if it has one. */
export function requestKeyOf(command: Command): RequestKey | undefined {
  return "once" in command ? command.once : undefined;
}
