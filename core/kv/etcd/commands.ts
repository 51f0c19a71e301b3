/**
 * The commands of etcd's API, and their encoding after the kind. None has a request key, since etcd's
 * clients send no write twice.
 *
 * ```text
 * etcd_txn          branches (txn_codec.ts)
 * etcd_lease_grant  lease varint, ttlMs varint, flag, [alias 8 bytes]
 * etcd_compact      revision varint
 * raise_revision    revision varint
 * ```
 *
 * @module
 */

import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import { validateEtcdTxn } from "../commands/validate_txn.ts";
import { ETCD_LIMITS } from "./limits.ts";
import type { EtcdTxn } from "./txn.ts";
import { readEtcdTxn, writeEtcdTxn } from "./txn_codec.ts";

/** A command of version 4 of the state. */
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

/** Grants a lease with etcd's range of ids and times. */
export interface EtcdLeaseGrantCommand {
  /** The kind of command. */
  readonly kind: "etcd_lease_grant";
  /** The store's id of the lease, or 0 to let the store choose one. */
  readonly lease: number;
  /** The time to live, in milliseconds. */
  readonly ttlMs: number;
  /** etcd's id of the lease, if it differs. */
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
 * Raises the revision of the store and compacts all before it, so that revisions continue above those of
 * another store. It does nothing if the store has reached that revision.
 */
export interface RaiseRevisionCommand {
  /** The kind of command. */
  readonly kind: "raise_revision";
  /** The new revision; at most {@linkcode RAISED_REVISION_MAX}. */
  readonly revision: number;
}

/** The largest revision that a store can be raised to. It leaves half of the safe integers for writes. */
export const RAISED_REVISION_MAX: number = 2 ** 52;

/** Writes the fields of a command. */
export function writeEtcdCommand(writer: ByteWriter, command: EtcdCommand): void {
  if (command.kind === "etcd_txn") return writeEtcdTxn(writer, command);
  if (command.kind !== "etcd_lease_grant") return writer.varint(command.revision);
  writer.varint(command.lease);
  writer.varint(command.ttlMs);
  writer.flag(command.alias !== undefined);
  if (command.alias !== undefined) writer.i64(command.alias);
}

/**
 * Reads the fields of a command.
 *
 * @throws {DecodeError} if they are malformed, or exceed a limit
 */
export function readEtcdCommand(reader: ByteReader, kind: EtcdCommand["kind"]): EtcdCommand {
  switch (kind) {
    case "etcd_txn": {
      const { compares, operations, otherwise } = readEtcdTxn(reader);
      const command = { kind, compares, operations, otherwise };
      const fault = validateEtcdTxn(command);
      return fault === null ? command : reader.fail(`Commit breaks the rule ${fault}`);
    }
    case "etcd_lease_grant": {
      const [lease, ttlMs] = [reader.varint(), reader.varint()];
      if (ttlMs < 1 || ttlMs > ETCD_LIMITS.leaseTtlMsMax) {
        reader.fail("Time to live is out of bounds");
      }
      return { kind, lease, ttlMs, ...reader.flag() ? { alias: reader.i64() } : {} };
    }
    case "etcd_compact":
      return { kind, revision: reader.varint() };
    case "raise_revision": {
      const revision = reader.varint();
      if (revision > RAISED_REVISION_MAX) reader.fail("Revision is out of bounds");
      return { kind, revision };
    }
  }
}
