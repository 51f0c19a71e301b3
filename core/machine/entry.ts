// The log entries of a program's state machine.
//
// ```text
// command of version 1   its JSON
// later command          0xF8, version varint, its JSON
// set_version            0xF9, cluster version u8, version varint, id of the store 8 B
// ```
//
// No UTF-8 text and no command of the store begins with either tag.

import { ByteReader } from "../codec/byte_reader.ts";
import { ByteWriter } from "../codec/byte_writer.ts";
import { DecodeError } from "../codec/decode_error.ts";
import { readStoreId, writeStoreId } from "../kv/store_id.ts";
import type { StoredEntry } from "../raft/entry.ts";
import { FIRST_MACHINE_VERSION } from "./machine_versions.ts";

/** A command of the program. */
export interface ProgramCommand {
  readonly kind: "command";
  /** The version of the machine under which it was proposed. */
  readonly version: number;
  readonly json: Uint8Array;
}

/** The command with which a leader begins the versions that all members have reported. */
export interface SetVersion {
  readonly kind: "set_version";
  readonly clusterVersion: number;
  /** The version of the machine. */
  readonly version: number;
  /** The id of the store, unless it has one. */
  readonly storeId: string;
}

/** The content of an entry. */
export type MachineEntry = ProgramCommand | SetVersion;

const COMMAND_TAG = 0xf8;
const SET_VERSION_TAG = 0xf9;

/** The most bytes that an entry has before the JSON of its command. */
const COMMAND_HEAD_BYTES_MAX = 9;

/** Returns the payload of an entry. */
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

/** Returns the content of a payload. Any bytes that are no other entry count as a command of version 1. */
export function decodeMachineEntry(payload: Uint8Array): MachineEntry {
  try {
    if (isTagged(payload)) return readTagged(new ByteReader(payload));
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

/** Whether an entry is of a program's machine. The tags of the store are below the characters of JSON. */
export function isOfProgram(entry: StoredEntry): boolean {
  if (entry.kind !== "command") return false;
  return isTagged(entry.payload) || JSON_START.test(String.fromCharCode(entry.payload[0] ?? 0));
}

const JSON_START = /["[{\dtfn-]/;

function isTagged([tag]: Uint8Array): boolean {
  return tag === COMMAND_TAG || tag === SET_VERSION_TAG;
}

function readTagged(reader: ByteReader): MachineEntry {
  if (reader.u8() === COMMAND_TAG) {
    return { kind: "command", version: reader.varint(), json: reader.raw(reader.remainingBytes) };
  }
  const clusterVersion = reader.u8();
  const version = reader.varint();
  const storeId = readStoreId(reader);
  reader.end();
  return { kind: "set_version", clusterVersion, version, storeId };
}
