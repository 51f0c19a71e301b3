// The snapshot of a program's state machine: a head, and the bytes of the program's state.
//
// ```text
// format 2   "RaftKVsm", cluster version u8, version varint, revision varint, hash u32,
//            flag and id of the store, flag for the default snapshot, state
// format 1   revision u64, hash u32, state
// ```
//
// As a revision the first bytes of format 2 are no safe integer, so a release that lacks it refuses it.

import { concatBytes } from "../bytes.ts";
import { ByteReader } from "../codec/byte_reader.ts";
import { ByteWriter } from "../codec/byte_writer.ts";
import { UnknownFormatError } from "../codec/decode_error.ts";
import { readStoreId, writeStoreId } from "../kv/store_id.ts";
import type { StateRestorer } from "../replica/state_machine.ts";
import { LATEST_VERSION, VERSIONS } from "../versions.ts";
import { FIRST_MACHINE_VERSION } from "./machine_versions.ts";

/** The part of a machine's state that the program does not see. */
export interface MachineHead {
  readonly clusterVersion: number;
  /** The version of the machine. */
  readonly version: number;
  /** The number of commands applied, and the leaps of restores. */
  readonly revision: number;
  /** The hash of all commands and their results, as an unsigned integer. */
  readonly hash: number;
  readonly storeId: string | null;
}

/** A snapshot whose state is not decoded. */
export interface MachineSnapshot {
  readonly head: MachineHead;
  readonly state: Uint8Array;
  /** Whether the state is tagged JSON, or written by the program. Null in format 1, which does not say. */
  readonly isDefault: boolean | null;
}

/** The head of a machine without entries. */
export const FIRST_HEAD: MachineHead = {
  clusterVersion: VERSIONS.first.state,
  version: FIRST_MACHINE_VERSION,
  revision: 0,
  hash: 0x811c_9dc5,
  storeId: null,
};

const MAGIC = Uint8Array.from("RaftKVsm", (character) => character.charCodeAt(0));

/** The number of bytes from which {@linkcode isMachineSnapshot} can tell. */
export const MACHINE_MAGIC_BYTES: number = MAGIC.length;

/** Storage may pause after each slice. */
const SLICE_BYTES = 262_144;

/** Whether bytes begin a snapshot of format 2. */
export function isMachineSnapshot(bytes: Uint8Array): boolean {
  return MAGIC.every((byte, at) => bytes[at] === byte);
}

/** Returns a snapshot in slices. Format 1 keeps only revision, hash and state. */
export function encodeMachineSnapshot(
  { head, state, isDefault }: MachineSnapshot,
  format: 1 | 2,
): Uint8Array[] {
  const writer = new ByteWriter();
  if (format === 1) {
    writer.u64(head.revision);
    writer.u32(head.hash);
  } else {
    writer.raw(MAGIC);
    writeHead(writer, head);
    writer.flag(isDefault === true);
  }
  const slices = [writer.finish()];
  for (let at = 0; at < state.length; at += SLICE_BYTES) {
    slices.push(state.subarray(at, at + SLICE_BYTES));
  }
  return slices;
}

/**
 * Returns a restorer that collects a snapshot of either format. Its `finish` throws a `DecodeError` if the
 * head is incomplete, or of a later release.
 */
export function machineSnapshotReader(onRead: (snapshot: MachineSnapshot) => void): StateRestorer {
  const slices: Uint8Array[] = [];
  return {
    push: (slice) => void slices.push(slice.slice()),
    finish: () => onRead(decode(concatBytes(slices.splice(0)))),
  };
}

/** Returns the hash of a head as nodes compare it. */
export function stateHashOf({ hash }: MachineHead): string {
  return hash.toString(16).padStart(8, "0");
}

function decode(bytes: Uint8Array): MachineSnapshot {
  const reader = new ByteReader(bytes);
  if (!isMachineSnapshot(bytes)) {
    const head = { ...FIRST_HEAD, revision: reader.u64(), hash: reader.u32() };
    return { head, isDefault: null, state: reader.raw(reader.remainingBytes) };
  }
  reader.raw(MAGIC.length);
  const head = readHead(reader);
  return { head, isDefault: reader.flag(), state: reader.raw(reader.remainingBytes) };
}

function writeHead(writer: ByteWriter, head: MachineHead): void {
  writer.u8(head.clusterVersion);
  writer.varint(head.version);
  writer.varint(head.revision);
  writer.u32(head.hash);
  writer.flag(head.storeId !== null);
  if (head.storeId !== null) writeStoreId(writer, head.storeId);
}

function readHead(reader: ByteReader): MachineHead {
  const clusterVersion = reader.u8();
  if (clusterVersion > LATEST_VERSION.state) {
    throw new UnknownFormatError({ version: clusterVersion, versionMax: LATEST_VERSION.state });
  }
  return {
    clusterVersion,
    version: reader.varint(),
    revision: reader.varint(),
    hash: reader.u32(),
    storeId: reader.flag() ? readStoreId(reader) : null,
  };
}
