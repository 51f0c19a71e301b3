// The encoding of a snapshot's metadata and chunks.
//
// ```text
// point    last position (index varint, term varint), [history], configuration
// history  marker u8 = 128, sinceMs varint, count varint, and for each term its first position and
//          timeMs varint; from version 9 of the state on
// meta     point, sizeBytes varint, SHA-256 digest (32 bytes)
// chunk    meta, offsetBytes varint, data bytes
// ```

import { toHex } from "../bytes.ts";
import type {
  LogHistory,
  SnapshotChunk,
  SnapshotMeta,
  SnapshotPoint,
} from "../raft/snapshot/snapshot.ts";
import type { ByteReader } from "./byte_reader.ts";
import type { ByteWriter } from "./byte_writer.ts";
import { readConfiguration, writeConfiguration } from "./configuration_codec.ts";
import { readLogPosition, writeLogPosition } from "./ids_codec.ts";

/**
 * Writes a snapshot's last log position, its `history` if it has one, and its cluster
 * configuration.
 */
export function writeSnapshotPoint(writer: ByteWriter, point: SnapshotPoint): void {
  writeLogPosition(writer, point.last);
  if (point.history !== undefined) writeTermHistory(writer, point.history);
  writeConfiguration(writer, point.configuration);
}

/**
 * Reads a snapshot's last log position, its `history` if it has one, and its cluster configuration.
 *
 * @throws {DecodeError} if the next bytes are not a valid snapshot point
 */
export function readSnapshotPoint(reader: ByteReader): SnapshotPoint {
  const last = readLogPosition(reader);
  const history = reader.skip(TERM_HISTORY_MARKER_BYTE) ? readTermHistory(reader) : null;
  return { last, configuration: readConfiguration(reader), ...history && { history } };
}

function writeTermHistory(writer: ByteWriter, { sinceMs, terms }: LogHistory): void {
  writer.u8(TERM_HISTORY_MARKER_BYTE);
  writer.varint(sinceMs);
  writer.varint(terms.length);
  for (const start of terms) {
    writeLogPosition(writer, start);
    writer.varint(start.timeMs);
  }
}

function readTermHistory(reader: ByteReader): LogHistory {
  const sinceMs = reader.varint();
  const readStart = () => ({ ...readLogPosition(reader), timeMs: reader.varint() });
  return { sinceMs, terms: reader.list(TERM_START_BYTES_MIN, readStart) };
}

/**
 * Writes a snapshot's metadata: its log position, configuration, size and SHA-256 digest.
 *
 * @throws {RangeError} if the digest is not 64 lower-case hex digits
 */
export function writeSnapshotMeta(writer: ByteWriter, meta: SnapshotMeta): void {
  writeSnapshotPoint(writer, meta);
  writer.varint(meta.sizeBytes);
  if (!/^[0-9a-f]{64}$/.test(meta.digest)) {
    throw new RangeError(`Cannot encode a digest: ${meta.digest}`);
  }
  for (let i = 0; i < meta.digest.length; i += 2) {
    writer.u8(Number.parseInt(meta.digest.slice(i, i + 2), 16));
  }
}

/**
 * Reads a snapshot's metadata: its log position, configuration, size and SHA-256 digest.
 *
 * @throws {DecodeError} if the next bytes are not valid metadata
 */
export function readSnapshotMeta(reader: ByteReader): SnapshotMeta {
  const point = readSnapshotPoint(reader);
  const sizeBytes = reader.varint();
  const digest = toHex(String.fromCharCode(...reader.raw(DIGEST_BYTES)));
  return { ...point, sizeBytes, digest };
}

/** Writes one chunk of a snapshot. */
export function writeSnapshotChunk(writer: ByteWriter, chunk: SnapshotChunk): void {
  writeSnapshotMeta(writer, chunk.meta);
  writer.varint(chunk.offsetBytes);
  writer.bytes(chunk.data);
}

/**
 * Reads one chunk of a snapshot, whose data is a view of the reader's bytes.
 *
 * @throws {DecodeError} if the next bytes are not a valid chunk, or it does not lie inside its
 *   snapshot
 */
export function readSnapshotChunk(reader: ByteReader): SnapshotChunk {
  const meta = readSnapshotMeta(reader);
  const offsetBytes = reader.varint();
  const data = reader.bytes();
  if (offsetBytes + data.length > meta.sizeBytes) {
    reader.fail("Chunk extends past the end of its snapshot");
  }
  if (data.length === 0 && meta.sizeBytes > 0) reader.fail("Chunk is empty");
  return { meta, offsetBytes, data };
}

const DIGEST_BYTES = 32;
/**
 * Announces the optional `history` of a snapshot point. No encoded configuration begins with this
 * byte, so the reader can tell which of the two follows.
 */
const TERM_HISTORY_MARKER_BYTE = 128;
const TERM_START_BYTES_MIN = 3;
