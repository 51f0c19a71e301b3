// Name and header of a snapshot file. The state follows the header, unframed.
//
// ```text
// envelope of file_header.ts, magic "RaftKVsn", with these fields:
// cluster id   text
// node id      text
// log reaches  flag   the log held the snapshot's last entry durably when the file got its name
// point        as in core/codec/snapshot_codec.ts
// size         u64    of the state
// digest       32 B   SHA-256 of the state
// ```
//
// Size and digest are known last, so the header is written last. Its length depends on identity and
// point alone, so the state can be written after it first.

import { toHex } from "@raftkv/core/bytes";
import {
  type ByteReader,
  type ByteWriter,
  readSnapshotPoint,
  writeSnapshotPoint,
} from "@raftkv/core/codec";
import type { LogIndex, NodeId, SnapshotMeta } from "@raftkv/core/raft";
import { encodeFileHeader, type ParsedHeader, parseFileHeader } from "../wal/file_header.ts";
import type { NodeIdentity } from "../identity.ts";

/** Header of a snapshot file. */
export interface SnapshotHeader {
  readonly identity: NodeIdentity;
  /**
   * Whether the log durably held the snapshot's last entry when the snapshot file was published. It
   * matters if recovery finds a log without that entry: if true, the log has lost entries; if
   * false, the snapshot replaces the log.
   */
  readonly logReaches: boolean;
  /** Position, members, size and digest of the state. */
  readonly meta: SnapshotMeta;
}

/** Returns the name of a snapshot file. */
export function snapshotName(index: LogIndex): string {
  return `snapshot-${String(index).padStart(FILE_NAME_INDEX_DIGITS, "0")}.bin`;
}

/** Returns the log index in a snapshot's file name, or null if `name` is not that of a snapshot. */
export function parseSnapshotFileIndex(name: string): LogIndex | null {
  const match = /^snapshot-(\d{16})\.bin$/.exec(name);
  return match === null ? null : Number(match[1]) as LogIndex;
}

/** Temporary file name of a snapshot while this node saves it. */
export const SAVING_SNAPSHOT_NAME = "snapshot.saving";

/** Temporary file name of a snapshot while this node receives it from a peer. */
export const STAGED_SNAPSHOT_NAME = "snapshot.staged";

/** Suffix added to the file name of a corrupt snapshot, which is kept for inspection. */
export const QUARANTINE_SUFFIX = ".damaged";

/** Encodes the header of a snapshot. */
export function encodeSnapshotHeader(header: SnapshotHeader): Uint8Array {
  const { identity, logReaches, meta } = header;
  return encodeFileHeader(MAGIC, (writer) => {
    writer.text(identity.clusterId);
    writer.text(identity.nodeId);
    writer.flag(logReaches);
    writeSnapshotPoint(writer, meta);
    writer.u64(meta.sizeBytes);
    writeDigest(writer, meta.digest);
  });
}

/** Parses the header of a snapshot. */
export function parseSnapshotHeader(bytes: Uint8Array): ParsedHeader<SnapshotHeader> {
  return parseFileHeader(bytes, { magic: MAGIC, readFields });
}

const MAGIC = "RaftKVsn";
const FILE_NAME_INDEX_DIGITS = 16;
const DIGEST_BYTES = 32;

function readFields(reader: ByteReader): SnapshotHeader {
  const identity = { clusterId: reader.text(), nodeId: reader.text() as NodeId };
  const logReaches = reader.flag();
  const point = readSnapshotPoint(reader);
  const sizeBytes = reader.u64();
  const digest = readDigest(reader);
  return { identity, logReaches, meta: { ...point, sizeBytes, digest } };
}

function writeDigest(writer: ByteWriter, digest: string): void {
  for (let at = 0; at < digest.length; at += 2) {
    writer.u8(Number.parseInt(digest.slice(at, at + 2), 16));
  }
}

function readDigest(reader: ByteReader): string {
  return toHex(String.fromCharCode(...reader.raw(DIGEST_BYTES)));
}
