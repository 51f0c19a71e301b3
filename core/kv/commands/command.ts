/**
 * Commands of the key-value store and their encoding in the log.
 *
 * ```text
 * version u8 = 1, kind u8, once (once.ts), then
 *   1 commit           branches (operation.ts)
 *   2 open_session
 *   3 compact          revision varint
 *   4 maintain         revision varint
 *   5 lease_grant      lease varint or 0, ttlMs varint
 *   6 lease_keep_alive lease varint
 *   7 lease_revoke     lease varint
 *   8 auth             change (auth_change.ts)
 *   9 atomic_write     checks and mutations (atomic_write.ts)
 *  10 set_version      version u8
 *  11 set_time         timeMs varint, revision varint
 *  12 set_quotas       quotas (member_quotas.ts)
 *  13 etcd_txn, 14 etcd_lease_grant, 15 etcd_compact, 16 raise_revision (etcd/commands.ts)
 * ```
 *
 * @module
 */

import { ByteReader } from "../../codec/byte_reader.ts";
import { ByteSlab } from "../../codec/byte_slab.ts";
import { ByteWriter } from "../../codec/byte_writer.ts";
import { EnumCodec } from "../../codec/enum_codec.ts";
import { LIMITS } from "../../limits.ts";
import type { QuorumTime } from "../../replica/state_machine.ts";
import { commonNameOf } from "../auth/certificate.ts";
import { STATE_VERSIONS } from "../state_version.ts";
import { readRequestKey, type RequestKey, writeRequestKey } from "./request_key.ts";
import { type TxnFault, validateTxn } from "./validate_txn.ts";
import type { Operation, TxnRequest } from "./operation.ts";
import { readTxn, writeTxn } from "./operation_codec.ts";
import { type AuthChange, readAuthChange, writeAuthChange } from "../auth/auth_change.ts";
import { splitCaller } from "../auth/caller.ts";
import {
  atomicWriteBytes,
  type AtomicWriteRequest,
  readAtomicWrite,
  writeAtomicWrite,
} from "./atomic_write.ts";
import { type MemberQuota, readQuotas, writeQuotas } from "../memory/member_quotas.ts";
import type { EtcdOperation } from "../etcd/txn.ts";
import { type EtcdCommand, readEtcdCommand, writeEtcdCommand } from "../etcd/commands.ts";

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

/** Returns the version of the state that a command needs before a node may propose it. */
export function versionOf(command: Command): number {
  switch (command.kind) {
    case "etcd_txn":
    case "etcd_lease_grant":
    case "etcd_compact":
    case "raise_revision":
      return STATE_VERSIONS.etcd;
    case "auth": {
      // An older node would store the token of a certificate, and admit nobody by it.
      const { change } = command;
      const isBinding = change.kind === "create_token" && commonNameOf(change.token.hash) !== null;
      return isBinding ? STATE_VERSIONS.etcd : STATE_VERSIONS.first;
    }
    default:
      return STATE_VERSIONS.first;
  }
}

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
export type LeaderCommand = MaintainCommand | SetVersionCommand | SetTimeCommand | SetQuotasCommand;

/** Whether nodes propose a command by themselves. */
export function isLeaderCommand(command: Command): command is LeaderCommand {
  const { kind } = command;
  return kind === "maintain" || kind === "set_version" || kind === "set_time" ||
    kind === "set_quotas";
}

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

/** Encodes a command. It checks no limits; {@linkcode decodeCommand} does. */
export function encodeCommand(command: Command): Uint8Array {
  const writer = new ByteWriter(payloads.reserve(sizeBytesExpected(command)));
  writer.u8(VERSION);
  writer.u8(KINDS.tagOf(command.kind));
  writeRequestKey(writer, requestKeyOf(command));
  switch (command.kind) {
    case "commit":
      writeTxn(writer, command);
      break;
    case "open_session":
      break;
    case "compact":
      writer.varint(command.revision);
      break;
    case "maintain":
      writer.varint(command.compactRevision);
      break;
    case "set_version":
      writer.u8(command.version);
      break;
    case "set_quotas":
      writeQuotas(writer, command.quotas);
      break;
    case "set_time":
      writer.varint(command.timeMs);
      writer.varint(command.revision);
      break;
    case "lease_grant":
      writer.varint(command.lease);
      writer.varint(command.ttlMs);
      break;
    case "lease_keep_alive":
    case "lease_revoke":
      writer.varint(command.lease);
      break;
    case "auth":
      writeAuthChange(writer, command.change);
      break;
    case "atomic_write":
      writeAtomicWrite(writer, command);
      break;
    default:
      writeEtcdCommand(writer, command);
  }
  return payloads.keep(writer.finish());
}

/** Memory for encoded commands. Neighbours in the log are freed together. */
const payloads = new ByteSlab();

/**
 * Decodes a command. Its values are views of `bytes`.
 *
 * @throws {DecodeError} if `bytes` contain no command, or it exceeds a limit or names a key twice
 */
export function decodeCommand(bytes: Uint8Array): Command {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== VERSION) reader.fail("Command is of an unknown version");
  const command = readCommand(reader);
  reader.end();
  return command;
}

function readCommand(reader: ByteReader): Command {
  const kind = KINDS.nameOf(reader.u8()) ?? reader.fail("Command is of an unknown kind");
  const name = readRequestKey(reader);
  if (name.once !== undefined && UNNAMED.has(kind)) reader.fail("Command cannot have a name");
  switch (kind) {
    case "commit": {
      const txn = readCommit(reader);
      return name.once === undefined ? { kind, ...txn } : { kind, ...name, ...txn };
    }
    case "open_session":
      return { kind };
    case "compact":
      return { kind, ...name, revision: reader.varint() };
    case "maintain":
      return { kind, compactRevision: reader.varint() };
    case "set_version":
      return { kind, version: readVersion(reader) };
    case "set_quotas":
      return { kind, quotas: readQuotas(reader) };
    case "set_time":
      return { kind, timeMs: reader.varint(), revision: reader.varint() };
    case "lease_grant":
      return { kind, ...name, lease: reader.varint(), ttlMs: readTtlMs(reader) };
    case "lease_keep_alive":
    case "lease_revoke":
      return { kind, ...name, lease: reader.varint() };
    case "auth":
      return { kind, change: readAuthChange(reader) };
    case "atomic_write":
      return { kind, ...name, ...readAtomicWrite(reader) };
    default:
      return readEtcdCommand(reader, kind);
  }
}

function readCommit(reader: ByteReader): TxnRequest {
  const txn = readTxn(reader);
  const fault = validateTxn(txn);
  if (fault !== null) reader.fail(FAULTS[fault]);
  return txn;
}

/** Returns the change of settings, roles or tokens in the payload of an entry. It decodes no other command. */
export function authChangeIn(payload: Uint8Array): AuthChange | null {
  const { encoded } = splitCaller(payload);
  return encoded[1] === KINDS.tagOf("auth") ? (decodeCommand(encoded) as AuthCommand).change : null;
}

/** Returns the request key of a command, if it has one. */
export function requestKeyOf(command: Command): RequestKey | undefined {
  return "once" in command ? command.once : undefined;
}

function readVersion(reader: ByteReader): number {
  const version = reader.u8();
  return version <= STATE_VERSIONS.latest ? version : reader.fail("State version is unknown");
}

function readTtlMs(reader: ByteReader): number {
  const ttlMs = reader.varint();
  if (ttlMs < 1 || ttlMs > LIMITS.leaseTtlMsMax) reader.fail("Time to live is out of bounds");
  return ttlMs;
}

function sizeBytesExpected(command: Command): number {
  let size = HEADER_BYTES;
  if (command.kind === "atomic_write") return size + atomicWriteBytes(command);
  if (command.kind !== "commit" && command.kind !== "etcd_txn") return size;
  for (const { start } of command.compares ?? []) size += OPERATION_HEADER_BYTES + start.length;
  return size + branchBytesExpected(command.operations) + branchBytesExpected(command.otherwise);
}

function branchBytesExpected(operations: readonly (Operation | EtcdOperation)[] = []): number {
  let size = 0;
  for (const operation of operations) {
    size += OPERATION_HEADER_BYTES;
    if (operation.kind === "put") size += operation.key.length + operation.value.length;
    else if (operation.kind === "range") size += operation.start.length;
  }
  return size;
}

const VERSION = 1;
const KINDS: EnumCodec<Command["kind"]> = new EnumCodec({
  commit: 1,
  open_session: 2,
  compact: 3,
  maintain: 4,
  lease_grant: 5,
  lease_keep_alive: 6,
  lease_revoke: 7,
  auth: 8,
  atomic_write: 9,
  set_version: 10,
  set_time: 11,
  set_quotas: 12,
  etcd_txn: 13,
  etcd_lease_grant: 14,
  etcd_compact: 15,
  raise_revision: 16,
});
/** The kinds without a request key. */
const UNNAMED = new Set<Command["kind"]>([
  "open_session",
  "maintain",
  "auth",
  "set_version",
  "set_time",
  "set_quotas",
  "etcd_txn",
  "etcd_lease_grant",
  "etcd_compact",
  "raise_revision",
]);
const FAULTS: Readonly<Record<TxnFault, string>> = {
  too_many_operations: "Commit has too many operations",
  nested_too_deep: "Commit is nested too deep",
  duplicate_key: "Commit names a key twice",
};
const HEADER_BYTES = 24;
const OPERATION_HEADER_BYTES = 16;
