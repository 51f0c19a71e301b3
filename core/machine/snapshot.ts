// The snapshot of a custom state machine: a header, followed by the bytes of the program's state.
//
// ```text
// format 2   "RaftKVsm", cluster version u8, version varint, revision varint, hash u32,
//            flag and id of the store, flag for the default snapshot, state
// format 1   revision u64, hash u32, state
// ```
//
// Format 1 is only read. As its revision, the magic bytes of format 2 would exceed the largest safe
// integer, so the two cannot be confused.

import { concatBytes } from "../bytes.ts";
import { ByteReader } from "../codec/byte_reader.ts";
import { ByteWriter } from "../codec/byte_writer.ts";
import { UnknownFormatError } from "../codec/decode_error.ts";
import { readStoreId, writeStoreId } from "../kv/store_id.ts";
import type { StateRestorer } from "../replica/state_machine.ts";
import { LATEST_VERSION, VERSIONS } from "../versions.ts";
import { FIRST_MACHINE_VERSION } from "./machine_versions.ts";

/**
 * The bookkeeping that RaftKV keeps beside a custom state machine's own state. It is the header of
 * a snapshot.
 */
export interface MachineSnapshotHeader {
  readonly clusterVersion: number;
  /** The version of the custom state machine that is in effect. */
  readonly version: number;
  /**
   * The number of commands applied, including refused ones and `set_version`, plus the amounts by
   * which restores from a backup raised it.
   */
  readonly revision: number;
  /** The hash of all commands and their results, as an unsigned integer. */
  readonly hash: number;
  readonly storeId: string | null;
}

/**
 * A snapshot of a custom state machine, with its header decoded and the program's state still as
 * bytes.
 */
export interface MachineSnapshot {
  readonly head: MachineSnapshotHeader;
  readonly state: Uint8Array;
  /**
   * True if the state is in the default format (tagged JSON), false if the program serialized it
   * itself. Null in format 1, which does not record this.
   */
  readonly isDefault: boolean | null;
}

/** The header of a custom state machine that has not applied any entry. */
export const INITIAL_MACHINE_HEAD: MachineSnapshotHeader = {
  clusterVersion: VERSIONS.first.state,
  version: FIRST_MACHINE_VERSION,
  revision: 0,
  hash: 0x811c_9dc5,
  storeId: null,
};

const MAGIC = Uint8Array.from("RaftKVsm", (character) => character.charCodeAt(0));

/** The number of leading bytes that {@linkcode isMachineSnapshot} needs to see. */
export const MACHINE_MAGIC_LENGTH_BYTES: number = MAGIC.length;

/**
 * Size of the slices in which a snapshot's state is passed to storage, which may pause between
 * them.
 */
const STATE_SLICE_BYTES = 262_144;

/** Whether `bytes` begin with the magic of a custom state machine's snapshot in format 2. */
export function isMachineSnapshot(bytes: Uint8Array): boolean {
  return MAGIC.every((byte, at) => bytes[at] === byte);
}

/** Encodes a snapshot in format 2, as a list of byte slices. */
export function encodeMachineSnapshot({ head, state, isDefault }: MachineSnapshot): Uint8Array[] {
  const writer = new ByteWriter();
  writer.raw(MAGIC);
  writeHead(writer, head);
  writer.flag(isDefault === true);
  const slices = [writer.finish()];
  for (let at = 0; at < state.length; at += STATE_SLICE_BYTES) {
    slices.push(state.subarray(at, at + STATE_SLICE_BYTES));
  }
  return slices;
}

/**
 * Returns a restorer that buffers a snapshot of either format, and passes it to `onRead` when it is
 * complete. Its `finish` throws a `DecodeError` if the header is incomplete, or from a later
 * release.
 */
export function createMachineSnapshotRestorer(
  onRead: (snapshot: MachineSnapshot) => void,
): StateRestorer {
  const slices: Uint8Array[] = [];
  return {
    push: (slice) => void slices.push(slice.slice()),
    finish: () => onRead(decodeMachineSnapshot(concatBytes(slices.splice(0)))),
  };
}

/** Returns the state hash as 8 hex digits, the form in which nodes compare it. */
export function formatStateHash({ hash }: MachineSnapshotHeader): string {
  return hash.toString(16).padStart(8, "0");
}

function decodeMachineSnapshot(bytes: Uint8Array): MachineSnapshot {
  const reader = new ByteReader(bytes);
  if (!isMachineSnapshot(bytes)) {
    const head = { ...INITIAL_MACHINE_HEAD, revision: reader.u64(), hash: reader.u32() };
    return { head, isDefault: null, state: reader.raw(reader.remainingBytes) };
  }
  reader.raw(MAGIC.length);
  const head = readHead(reader);
  return { head, isDefault: reader.flag(), state: reader.raw(reader.remainingBytes) };
}

function writeHead(writer: ByteWriter, head: MachineSnapshotHeader): void {
  writer.u8(head.clusterVersion);
  writer.varint(head.version);
  writer.varint(head.revision);
  writer.u32(head.hash);
  writer.flag(head.storeId !== null);
  if (head.storeId !== null) writeStoreId(writer, head.storeId);
}

function readHead(reader: ByteReader): MachineSnapshotHeader {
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
