/**
 * A piece of the log in a backup target: committed entries of one term, which follow a backup or
 * another piece.
 *
 * ```text
 * envelope of file_header.ts, magic "RaftKVlg", with these fields:
 *   point        as in core/codec/snapshot_codec.ts: that of the writer's state, at or after the entries
 *   state hash   text     at that point
 * entry          as in core/codec/entry_codec.ts     as often as it takes
 * checksum       u32      CRC-32 of all bytes before it
 * ```
 *
 * @module
 */

import { crc32 } from "node:zlib";
import {
  ByteReader,
  ByteWriter,
  readEntry,
  readSnapshotPoint,
  writeEntry,
  writeSnapshotPoint,
} from "@raftkv/core/codec";
import type { Entry, SnapshotPoint } from "@raftkv/core/raft";
import { UnsupportedFormatError } from "../errors.ts";
import { encodeFileHeader, FORMAT_VERSION, parseFileHeader } from "../wal/file_header.ts";
import { readU32 } from "../wal/frame.ts";
import { BackupDamagedError } from "./backup.ts";

const MAGIC = "RaftKVlg";
const CHECKSUM_BYTES = 4;
/** The most bytes that an entry needs besides its payload, with the checksum after it. */
const FRAMING_BYTES_MAX = 64;

/** The state of the member that wrote a piece. */
export interface LogPieceHeader {
  /** Its last applied entry, with the members and the recent terms. */
  readonly point: SnapshotPoint;
  /** The hash of its state machine at that entry. */
  readonly stateHash: string;
}

/** Encodes a piece, entry by entry. */
export class LogPieceWriter {
  readonly #chunkBytesMax: number;
  readonly #full: Uint8Array[] = [];
  #writer = new ByteWriter(4_096);

  /** Begins a piece without entries. Only a single entry makes a chunk larger than `chunkBytesMax`. */
  constructor({ point, stateHash }: LogPieceHeader, chunkBytesMax = Infinity) {
    this.#chunkBytesMax = chunkBytesMax;
    this.#writer.raw(encodeFileHeader(MAGIC, (writer) => {
      writeSnapshotPoint(writer, point);
      writer.text(stateHash);
    }));
  }

  /** The number of chunks that are full. */
  get fullChunks(): number {
    return this.#full.length;
  }

  /** Appends an entry. */
  add(entry: Entry): void {
    if (this.#writer.sizeBytes + entry.payload.length + FRAMING_BYTES_MAX > this.#chunkBytesMax) {
      this.#full.push(this.#writer.peek(0));
      this.#writer = new ByteWriter(this.#chunkBytesMax);
    }
    writeEntry(this.#writer, entry);
  }

  /** Ends the piece, and returns its bytes in chunks. */
  finish(): Uint8Array[] {
    const chunks = () => [...this.#full, this.#writer.peek(0)];
    this.#writer.u32(chunks().reduce((checksum, chunk) => crc32(chunk, checksum), 0));
    return chunks();
  }
}

/**
 * Checks a piece, and decodes its header. The payloads of its entries are views of `bytes`.
 *
 * @param name The name of the piece in errors.
 * @throws {BackupDamagedError} if it is incomplete, changed, or not a piece
 * @throws {UnsupportedFormatError} if a later release wrote it
 */
export function decodeLogPiece(
  bytes: Uint8Array,
  name: string,
): LogPieceHeader & { readonly entries: Iterable<Entry> } {
  const header = parseFileHeader(bytes, {
    magic: MAGIC,
    readFields: (reader) => ({ point: readSnapshotPoint(reader), stateHash: reader.text() }),
  });
  if (header.kind === "newer") {
    throw new UnsupportedFormatError(name, { ...header, versionMax: FORMAT_VERSION });
  }
  if (header.kind === "damaged") throw new BackupDamagedError({ file: name, ...header });
  const end = bytes.length - CHECKSUM_BYTES;
  if (readU32(bytes, end) !== crc32(bytes.subarray(0, end))) {
    const reason = "Its checksum does not match";
    throw new BackupDamagedError({ file: name, offsetBytes: end, reason });
  }
  const reader = new ByteReader(bytes.subarray(header.sizeBytes, end));
  function* entries(): Generator<Entry> {
    while (reader.remainingBytes > 0) yield readEntry(reader);
  }
  return { ...header.fields, entries: entries() };
}
