/**
 * The backup file: a snapshot of the state to be stored elsewhere.
 *
 * ```text
 * envelope of file_header.ts, magic "RaftKVbk", with these fields:
 *   cluster id   text     whose state it is
 *   node id      text     which member wrote it down
 *   taken at     u64      that member's clock, in milliseconds since 1970
 *   revision     u64      of the store
 *   point        as in core/codec/snapshot_codec.ts
 *   stale        flag     from version 2 on
 * chunk          length u32 from 1 to 16 MiB, that many bytes of the state     as often as it takes
 * end            u32 = 0
 * size           u64      of the state
 * digest         32 B     SHA-256 of all bytes before it
 * trailer        only if etcd's API has sent the file: see etcd_trailer.ts
 * ```
 *
 * The version is 3 if the point has a history, else 2 if the backup is stale, and else 1.
 *
 * It is written as a stream, to a file or a connection, so its size is known last. A truncated file
 * has no digest, and a changed one has another.
 *
 * Every later format must keep the magic, the version, the size of the envelope, the chunks and what
 * follows them. An older client and `raftkv snapshot save` check a backup by these alone.
 *
 * @module
 */

import { concatBytes } from "@raftkv/core/bytes";
import { createHash } from "node:crypto";
import {
  ByteReader,
  ByteWriter,
  freeIfTransient,
  readSnapshotPoint,
  writeSnapshotPoint,
} from "@raftkv/core/codec";
import type { NodeId, SnapshotPoint } from "@raftkv/core/raft";
import { UnsupportedFormatError } from "../errors.ts";
import {
  encodeFileHeader,
  FORMAT_VERSION,
  HEADER_BYTES_MAX,
  parseFileHeader,
} from "../wal/file_header.ts";
import { readU32 } from "../wal/frame.ts";
import type { NodeIdentity } from "../identity.ts";
import { etcdTrailerOf } from "./etcd_trailer.ts";

/** A backup file is truncated or corrupt, or is not a backup at all. */
export class BackupDamagedError extends Error {
  /** Always `BackupDamagedError`. */
  override readonly name = "BackupDamagedError";
  /** Name of the file. */
  readonly file: string;
  /** The offset in the file at which reading failed. */
  readonly offsetBytes: number;
  /** What is wrong with the file, such as "Its digest does not match". */
  readonly reason: string;

  /** Creates the error, with a message that names the file, the offset and the reason. */
  constructor(
    damage: { readonly file: string; readonly offsetBytes: number; readonly reason: string },
  ) {
    const { file, offsetBytes, reason } = damage;
    super(`Cannot read backup "${file}" at byte ${offsetBytes}: ${reason}`);
    this.file = file;
    this.offsetBytes = offsetBytes;
    this.reason = reason;
  }
}

/** Header of a backup. */
export interface BackupHeader {
  /** The cluster, and the member that wrote the backup. */
  readonly identity: NodeIdentity;
  /** Time of the backup by the member's clock, in milliseconds since 1970. */
  readonly takenAtMs: number;
  /** Revision of the store. */
  readonly revision: number;
  /** Position of the state in the log, and the members at that time. */
  readonly point: SnapshotPoint;
  /**
   * Set if the member wrote the backup without confirming its state with a majority. The backup may
   * then lack acknowledged writes.
   */
  readonly isStale?: true;
}

/** Summary of a complete backup. */
export interface BackupSummary {
  /** The header of the backup: its origin, time and revision. */
  readonly header: BackupHeader;
  /** Size of the state in bytes. */
  readonly sizeBytes: number;
  /** The checksum that ends the backup: SHA-256 of the bytes before it, as 64 lower-case hex digits. */
  readonly digest: string;
  /** SHA-256 of the whole file, as `sha256sum` prints it. */
  readonly sha256: string;
}

/**
 * Encodes a backup file as a stream of chunks. `slices`, the bytes of the state, are read on
 * demand, and freed if they are transient. An empty one is passed on, so that the consumer can wait
 * for its view there.
 */
export function* encodeBackup(
  header: BackupHeader,
  slices: Iterable<Uint8Array>,
): Generator<Uint8Array> {
  const hash = createHash("sha256");
  const digested = (bytes: Uint8Array) => {
    hash.update(bytes);
    return bytes;
  };
  const { identity, takenAtMs, revision, point, isStale = false } = header;
  const version = formatVersionForHeader(header);
  yield digested(encodeFileHeader(MAGIC, (writer) => {
    writer.text(identity.clusterId);
    writer.text(identity.nodeId);
    writer.u64(takenAtMs);
    writer.u64(revision);
    writeSnapshotPoint(writer, point);
    if (version >= FORMAT_VERSION_WITH_STALE_MARK) writer.flag(isStale);
  }, { version }));
  let sizeBytes = 0;
  for (const slice of slices) {
    if (slice.length === 0) yield slice;
    for (let at = 0; at < slice.length; at += CHUNK_BYTES_MAX) {
      const part = slice.subarray(at, at + CHUNK_BYTES_MAX);
      const chunk = new ByteWriter(CHUNK_LENGTH_BYTES + part.length);
      chunk.u32(part.length);
      chunk.raw(part);
      sizeBytes += part.length;
      yield digested(chunk.finish());
    }
    freeIfTransient(slice);
  }
  const end = new ByteWriter(TRAILER_BYTES);
  end.u32(0);
  end.u64(sizeBytes);
  hash.update(end.peek(0));
  end.raw(Uint8Array.fromHex(hash.digest("hex")));
  yield end.finish();
}

/**
 * Parses a backup file that arrives in chunks of any size. The state that it passes on can be
 * trusted only after {@linkcode BackupReader.finish} has returned.
 */
export class BackupReader {
  readonly #name: string;
  readonly #onState: (bytes: Uint8Array) => void;
  readonly #hash = createHash("sha256");
  #header: BackupHeader | null = null;
  #summary: Omit<BackupSummary, "sha256"> | null = null;
  /** Received bytes that do not yet form a complete header, length or trailer. */
  #held: Uint8Array = new Uint8Array();
  /** Remaining bytes of the current chunk. */
  #chunkLeft = 0;
  #sizeBytes = 0;
  /**
   * The bytes that an etcd trailer must have if one follows the backup, and how many of them the
   * input has matched.
   */
  #trailer: { readonly bytes: Uint8Array; seenBytes: number } = {
    bytes: new Uint8Array(),
    seenBytes: 0,
  };
  #offsetBytes = 0;

  /**
   * Creates a reader that expects the first byte of a backup.
   *
   * @param name Name of the backup in errors.
   * @param onState Receives the next bytes of the state. They are valid only during the call.
   */
  constructor(name: string, onState: (bytes: Uint8Array) => void) {
    this.#name = name;
    this.#onState = onState;
  }

  /** Header of the backup; null until it has been read. */
  get header(): BackupHeader | null {
    return this.#header;
  }

  /**
   * Reads the next bytes.
   *
   * @throws {BackupDamagedError} if they are not the next bytes of a backup
   * @throws {UnsupportedFormatError} if a later release wrote it
   */
  push(bytes: Uint8Array): void {
    let rest = this.#held.length === 0 ? bytes : concatBytes([this.#held, bytes]);
    for (;;) {
      const taken = this.#take(rest);
      if (taken === 0) break;
      this.#offsetBytes += taken;
      rest = rest.subarray(taken);
    }
    this.#held = rest.slice();
  }

  /**
   * Ends the backup and returns its summary.
   *
   * @throws {BackupDamagedError} if something is missing
   */
  finish(): BackupSummary {
    const { bytes, seenBytes } = this.#trailer;
    if (this.#summary === null) return this.#refuse("It ends early");
    if (seenBytes > 0 && seenBytes < bytes.length) return this.#refuse(TRAILING_DATA_MESSAGE);
    return { ...this.#summary, sha256: this.#hash.copy().digest("hex") };
  }

  /** Reads the next part of the backup; returns its size, or 0 if more bytes are needed. */
  #take(bytes: Uint8Array): number {
    if (bytes.length === 0) return 0;
    if (this.#summary !== null) return this.#takeEtcdTrailer(bytes);
    if (this.#header === null) return this.#takeHeader(bytes);
    if (this.#chunkLeft > 0) return this.#takeState(bytes);
    return this.#takeLength(bytes);
  }

  #takeHeader(bytes: Uint8Array): number {
    const wanted = bytes.length < HEADER_PREFIX_BYTES
      ? HEADER_PREFIX_BYTES
      : readU32(bytes, HEADER_SIZE_OFFSET_BYTES);
    // If the magic is wrong, the size field means nothing, so do not wait; the parser below rejects
    // it.
    const isOurs = startsWithMagic(bytes);
    if (isOurs && bytes.length < wanted && wanted <= HEADER_BYTES_MAX) return 0;
    const header = parseFileHeader(bytes, {
      magic: MAGIC,
      readFields,
      versions: READABLE_FORMAT_VERSIONS,
    });
    if (header.kind === "newer") {
      const { version } = header;
      throw new UnsupportedFormatError(this.#name, {
        version,
        versionMax: FORMAT_VERSION_WITH_HISTORY,
      });
    }
    if (header.kind === "damaged") return this.#refuse(header.reason, header.offsetBytes);
    this.#header = header.fields;
    this.#hash.update(bytes.subarray(0, header.sizeBytes));
    return header.sizeBytes;
  }

  #takeState(bytes: Uint8Array): number {
    const part = bytes.subarray(0, this.#chunkLeft);
    this.#hash.update(part);
    this.#chunkLeft -= part.length;
    this.#sizeBytes += part.length;
    this.#onState(part);
    return part.length;
  }

  #takeLength(bytes: Uint8Array): number {
    if (bytes.length < CHUNK_LENGTH_BYTES) return 0;
    const length = readU32(bytes, 0);
    if (length === 0) return this.#takeTrailer(bytes);
    if (length > CHUNK_BYTES_MAX) return this.#refuse("A chunk exceeds the maximum size");
    this.#hash.update(bytes.subarray(0, CHUNK_LENGTH_BYTES));
    this.#chunkLeft = length;
    return CHUNK_LENGTH_BYTES;
  }

  #takeTrailer(bytes: Uint8Array): number {
    if (bytes.length < TRAILER_BYTES) return 0;
    this.#hash.update(bytes.subarray(0, TRAILER_BYTES - DIGEST_BYTES));
    const checksum = bytes.subarray(TRAILER_BYTES - DIGEST_BYTES, TRAILER_BYTES);
    const digest = checksum.toHex();
    if (digest !== this.#hash.copy().digest("hex")) {
      return this.#refuse("Its digest does not match");
    }
    const size = new ByteReader(bytes.subarray(CHUNK_LENGTH_BYTES, TRAILER_BYTES - DIGEST_BYTES))
      .u64();
    if (size !== this.#sizeBytes) return this.#refuse("Its size does not match");
    this.#summary = { header: this.#header!, sizeBytes: this.#sizeBytes, digest };
    this.#hash.update(checksum);
    const expected = etcdTrailerOf(this.#offsetBytes + TRAILER_BYTES, this.#hash);
    this.#trailer = { bytes: expected, seenBytes: 0 };
    return TRAILER_BYTES;
  }

  #takeEtcdTrailer(bytes: Uint8Array): number {
    const trailer = this.#trailer;
    const isExpected = bytes.every((byte, at) => byte === trailer.bytes[trailer.seenBytes + at]);
    if (!isExpected) return this.#refuse(TRAILING_DATA_MESSAGE);
    this.#hash.update(bytes);
    trailer.seenBytes += bytes.length;
    return bytes.length;
  }

  #refuse(reason: string, offsetBytes = this.#offsetBytes): never {
    throw new BackupDamagedError({ file: this.#name, offsetBytes, reason });
  }
}

/** Receives the state in a backup, to check it or to load it. */
export interface StateSink {
  /** Receives the next bytes of the state. They are valid only during the call. */
  push(bytes: Uint8Array): void;
  /** Called after the last bytes, once the backup's digest has been verified. */
  finish(): void;
}

/**
 * Reads a backup in one pass, and passes its state to `sink`.
 *
 * @param options `name` is that of the backup in errors.
 * @throws {BackupDamagedError} if it is incomplete, changed, or not a backup
 * @throws the error that `sink` threw, if the backup file itself is intact
 */
export async function readBackup(
  pieces: AsyncIterable<Uint8Array>,
  { name, sink }: { readonly name: string; readonly sink: StateSink },
): Promise<BackupSummary> {
  // Hold back an error of the sink until the digest is checked: if the file is corrupt, that error
  // would name the wrong cause.
  const refusals: unknown[] = [];
  const reader = new BackupReader(name, (bytes) => {
    try {
      if (refusals.length === 0) sink.push(bytes);
    } catch (error) {
      refusals.push(error);
    }
  });
  for await (const piece of pieces) reader.push(piece);
  const summary = reader.finish();
  if (refusals.length > 0) throw refusals[0];
  sink.finish();
  return summary;
}

/** Returns the oldest version of the format that can hold a header. */
function formatVersionForHeader({ point, isStale }: BackupHeader): number {
  if (point.history !== undefined) return FORMAT_VERSION_WITH_HISTORY;
  return isStale ? FORMAT_VERSION_WITH_STALE_MARK : FORMAT_VERSION;
}

function readFields(reader: ByteReader, version: number): BackupHeader {
  const identity = { clusterId: reader.text(), nodeId: reader.text() as NodeId };
  const takenAtMs = reader.u64();
  const revision = reader.u64();
  const header = { identity, takenAtMs, revision, point: readSnapshotPoint(reader) };
  return version >= FORMAT_VERSION_WITH_STALE_MARK && reader.flag()
    ? { ...header, isStale: true }
    : header;
}

function startsWithMagic(bytes: Uint8Array): boolean {
  return bytes.subarray(0, MAGIC.length).every((byte, at) => byte === MAGIC.charCodeAt(at));
}

const TRAILING_DATA_MESSAGE = "Unexpected data after its end";
const MAGIC = "RaftKVbk";
/**
 * The first format version that can mark a backup as stale. Releases that cannot show that mark
 * refuse this version.
 */
const FORMAT_VERSION_WITH_STALE_MARK = 2;
const FORMAT_VERSION_WITH_HISTORY = 3;
const READABLE_FORMAT_VERSIONS = [
  FORMAT_VERSION,
  FORMAT_VERSION_WITH_STALE_MARK,
  FORMAT_VERSION_WITH_HISTORY,
];
const HEADER_PREFIX_BYTES = 16;
const HEADER_SIZE_OFFSET_BYTES = 12;
const CHUNK_LENGTH_BYTES = 4;
const CHUNK_BYTES_MAX = 16_777_216;
const DIGEST_BYTES = 32;
const TRAILER_BYTES = CHUNK_LENGTH_BYTES + 8 + DIGEST_BYTES;
