// The encoding of commands in the log. The row of a kind in `command_table.ts` writes and reads its fields.
//
// ```text
// version u8 = 1, tag of the kind u8, request key (request_key.ts), fields of that kind
// ```

import { ByteReader } from "../../codec/byte_reader.ts";
import { ByteSlab } from "../../codec/byte_slab.ts";
import { ByteWriter } from "../../codec/byte_writer.ts";
import { DecodeError } from "../../codec/decode_error.ts";
import { LIMITS } from "../../limits.ts";
import type { AuthChange } from "../auth/auth_change.ts";
import {
  type Caller,
  callerBytesMaxOf,
  commandOffsetIn,
  splitCaller,
  writeCaller,
} from "../auth/caller.ts";
import type { EtcdOperation } from "../etcd/txn.ts";
import { atomicWriteBytes } from "./atomic_write.ts";
import { type AuthCommand, type Command, requestKeyOf, type SetQuotasCommand } from "./command.ts";
import { COMMAND_DEFINITIONS } from "./command_table.ts";
import { commandDefinitionByTag, commandDefinitionOf } from "./command_traits.ts";
import type { Operation } from "./operation.ts";
import { readRequestKey, writeRequestKey } from "./request_key.ts";

const COMMAND_FORMAT_VERSION = 1;
/**
 * Buffer space for the header of a command and a few small fields. If it were too small, the writer
 * would have to grow its buffer and copy a large value again.
 */
const COMMAND_HEADER_BYTES_MAX = 64 + LIMITS.idempotencyKeyBytesMax;
const OPERATION_HEADER_BYTES = 16;

/**
 * Shared memory for encoded commands. Slabs suit them, because neighbouring log entries are freed
 * together.
 */
const payloadSlab = new ByteSlab();

/** Encodes a command. It checks no limits; {@linkcode decodeCommand} does. */
export function encodeCommand(command: Command): Uint8Array {
  return encodeCallerAndCommand(command, null);
}

/**
 * Encodes a command as the payload of a log entry. If `caller` is not null, it is written before
 * the command.
 */
export function encodeCallerAndCommand(command: Command, caller: Caller | null): Uint8Array {
  const row = commandDefinitionOf(command);
  const callerBytes = caller === null ? 0 : callerBytesMaxOf(caller);
  const writer = new ByteWriter(payloadSlab.reserve(callerBytes + estimateCommandBytes(command)));
  if (caller !== null) writeCaller(writer, caller);
  writer.u8(COMMAND_FORMAT_VERSION);
  writer.u8(row.tag);
  writeRequestKey(writer, requestKeyOf(command));
  row.write(writer, command);
  return payloadSlab.keep(writer.finish());
}

/**
 * Decodes a command. Its values are views of `bytes`.
 *
 * @throws {DecodeError} if `bytes` contain no command, or it exceeds a limit, or it is a
 *   transaction that writes a key twice
 */
export function decodeCommand(bytes: Uint8Array): Command {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== COMMAND_FORMAT_VERSION) reader.fail("Command is of an unknown version");
  const row = commandDefinitionByTag(reader.u8()) ?? reader.fail("Command is of an unknown kind");
  const requestKey = readRequestKey(reader);
  if (requestKey.once !== undefined && !row.takesRequestKey) {
    reader.fail("This kind of command takes no session or idempotency key");
  }
  const command = row.read(reader, requestKey);
  reader.end();
  return command;
}

/**
 * Returns the change of access settings, roles or tokens in the payload of a log entry. Returns
 * null for any other command, without decoding it.
 */
export function authChangeIn(payload: Uint8Array): AuthChange | null {
  const { encoded } = splitCaller(payload);
  return encoded[1] === COMMAND_DEFINITIONS.auth.tag
    ? (decodeCommand(encoded) as AuthCommand).change
    : null;
}

/** Whether the payload of a log entry has the tag of an etcd transaction. The command is not decoded. */
export function isEtcdTxn(payload: Uint8Array): boolean {
  return hasTag(payload, COMMAND_DEFINITIONS.etcd_txn.tag);
}

/** Whether the payload is a `lease_keep_alive` command. The command is not decoded. */
export function isLeaseRenewal(payload: Uint8Array): boolean {
  return hasTag(payload, COMMAND_DEFINITIONS.lease_keep_alive.tag);
}

function hasTag(payload: Uint8Array, tag: number): boolean {
  try {
    return payload[commandOffsetIn(payload) + 1] === tag;
  } catch (error) {
    if (error instanceof DecodeError) return false;
    throw error;
  }
}

/**
 * Returns the members' quotas if the payload is a `set_quotas` command. Returns null for any other
 * command, without decoding it.
 */
export function decodeIfSetQuotas(payload: Uint8Array): SetQuotasCommand["quotas"] | null {
  // The leader's own commands have no caller.
  const isQuotas = payload[0] === COMMAND_FORMAT_VERSION &&
    payload[1] === COMMAND_DEFINITIONS.set_quotas.tag;
  return isQuotas ? (decodeCommand(payload) as SetQuotasCommand).quotas : null;
}

function estimateCommandBytes(command: Command): number {
  let size = COMMAND_HEADER_BYTES_MAX;
  if (command.kind === "atomic_write") return size + atomicWriteBytes(command);
  if (command.kind !== "commit" && command.kind !== "etcd_txn") return size;
  for (const { start, end } of command.compares ?? []) {
    size += OPERATION_HEADER_BYTES + start.length + (end?.length ?? 0);
  }
  return size + estimateBranchBytes(command.operations) + estimateBranchBytes(command.otherwise);
}

function estimateBranchBytes(operations: readonly (Operation | EtcdOperation)[] = []): number {
  let size = 0;
  for (const operation of operations) {
    size += OPERATION_HEADER_BYTES;
    if (operation.kind === "put") size += operation.key.length + operation.value.length;
    else if (operation.kind === "range") size += operation.start.length;
  }
  return size;
}
