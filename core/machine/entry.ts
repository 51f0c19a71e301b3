// The log entries of a custom state machine, which the embedding program defines in place of the
// key-value store.
//
// ```text
// command of version 1   its JSON
// later command          0xF8, version varint, its JSON
// set_version            0xF9, cluster version u8, version varint, id of the store 8 B
// ```
//
// Neither UTF-8 text nor a command of the key-value store begins with 0xF8 or 0xF9.

import { ByteReader } from "../codec/byte_reader.ts";
import { ByteWriter } from "../codec/byte_writer.ts";
import { DecodeError } from "../codec/decode_error.ts";
import { readStoreId, writeStoreId } from "../kv/store_id.ts";
import type { StoredEntry } from "../raft/entry.ts";
import { FIRST_MACHINE_VERSION } from "./machine_versions.ts";

/** A command for a custom state machine, as JSON. */
interface CustomMachineCommand {
  readonly kind: "command";
  /** The version of the custom state machine under which the command was proposed. */
  readonly version: number;
  readonly json: Uint8Array;
}

/**
 * The command with which a leader raises the cluster version and the custom state machine's version
 * to those that all members have reported they support.
 */
export interface SetVersionEntry {
  readonly kind: "set_version";
  readonly clusterVersion: number;
  /** The new version of the custom state machine. */
  readonly version: number;
  /** A random id, which the store adopts only if it has none yet. */
  readonly storeId: string;
}

/** The decoded payload of a log entry of a custom state machine. */
export type MachineEntry = CustomMachineCommand | SetVersionEntry;

const COMMAND_TAG = 0xf8;
const SET_VERSION_TAG = 0xf9;

/** Maximum size of the header (tag and version) before a command's JSON. */
const COMMAND_HEAD_BYTES_MAX = 9;

/** Encodes a command or a `set_version` as the payload of a log entry. */
export function encodeMachineEntry(entry: MachineEntry): Uint8Array {
  if (entry.kind === "set_version") {
    const writer = new ByteWriter();
    writer.u8(SET_VERSION_TAG);
    writer.u8(entry.clusterVersion);
    writer.varint(entry.version);
    writeStoreId(writer, entry.storeId);
    return writer.finish();
  }
  if (entry.version === FIRST_MACHINE_VERSION) return entry.json;
  const writer = new ByteWriter(COMMAND_HEAD_BYTES_MAX + entry.json.length);
  writer.u8(COMMAND_TAG);
  writer.varint(entry.version);
  writer.raw(entry.json);
  return writer.finish();
}

/**
 * Decodes the payload of a log entry. Bytes that are not a valid tagged entry are returned as the
 * JSON of a version 1 command.
 */
export function decodeMachineEntry(payload: Uint8Array): MachineEntry {
  try {
    if (startsWithEntryTag(payload)) return readTaggedEntry(new ByteReader(payload));
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
  }
  return { kind: "command", version: FIRST_MACHINE_VERSION, json: payload };
}

/** Returns the cluster version that an entry sets; 0 if it sets none. */
export function clusterVersionSetBy(entry: StoredEntry): number {
  if (entry.kind !== "command" || entry.payload[0] !== SET_VERSION_TAG) return 0;
  const decoded = decodeMachineEntry(entry.payload);
  return decoded.kind === "set_version" ? decoded.clusterVersion : 0;
}

/**
 * Whether a log entry belongs to a custom state machine, not to the key-value store. The first byte
 * decides: the store's commands begin with a byte below any that can begin JSON.
 */
export function isCustomMachineEntry(entry: StoredEntry): boolean {
  if (entry.kind !== "command") return false;
  return startsWithEntryTag(entry.payload) ||
    JSON_FIRST_CHAR_PATTERN.test(String.fromCharCode(entry.payload[0] ?? 0));
}

const JSON_FIRST_CHAR_PATTERN = /["[{\dtfn-]/;

function startsWithEntryTag([tag]: Uint8Array): boolean {
  return tag === COMMAND_TAG || tag === SET_VERSION_TAG;
}

function readTaggedEntry(reader: ByteReader): MachineEntry {
  if (reader.u8() === COMMAND_TAG) {
    return { kind: "command", version: reader.varint(), json: reader.raw(reader.remainingBytes) };
  }
  const clusterVersion = reader.u8();
  const version = reader.varint();
  const storeId = readStoreId(reader);
  reader.end();
  return { kind: "set_version", clusterVersion, version, storeId };
}
