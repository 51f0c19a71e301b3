// The frame of each record in the log:
//
// ```text
// 0    type      u8      1 hard state, 2 entry, 3 commit, 4 seal, 5 repair; 0 is never valid
// 1    zero      3 bytes
// 4    length    u32     of the body
// 8    body
// 8+n  checksum  u32     of type to body, chained
// ```
//
// A checksum continues the one before it in the file, plus the checksum of the segment's header. So
// a frame is valid only at its own position in its own segment, and stale or misplaced blocks are
// detected. The previous checksum is in the four bytes before the frame, so a reader can check a
// frame at any offset.

import { crc32 } from "node:zlib";
import { ByteReader, ByteWriter } from "@raftkv/core/codec";

/** Type bytes of the frames. */
export const FRAME_TYPES = {
  hardState: 1,
  entry: 2,
  commit: 3,
  seal: 4,
  repair: 5,
} as const;

/** Bytes of type, zeros and length. */
export const FRAME_HEADER_BYTES = 8;

/** Bytes of a frame without its body. */
export const FRAME_OVERHEAD_BYTES: number = FRAME_HEADER_BYTES + 4;

/** Maximum size of a frame's body. A larger one is refused before it is read. */
export const FRAME_BODY_BYTES_MAX = 16_777_216;

/** A position between two frames. */
export interface FramePosition {
  /** Offset in the segment. */
  readonly offsetBytes: number;
  /** The checksum that ends the previous frame or the header, to which the next frame is chained. */
  readonly checksum: number;
}

/**
 * The two values that seed the checksum of the next frame, and so chain it to its place in the log.
 */
export interface ChecksumSeed {
  /** Checksum of the segment's header. */
  readonly salt: number;
  /** The checksum that ends the previous frame, or the header for the first frame. */
  readonly checksum: number;
}

/** A frame with a valid checksum. */
export interface Frame {
  /** The frame's type byte. It is not validated, so it may be none of `FRAME_TYPES`. */
  readonly type: number;
  /** Header and body, in one view. */
  readonly content: Uint8Array;
  /** The checksum of this frame, to which the next frame is chained. */
  readonly checksum: number;
  /** Offset of the next frame. */
  readonly endBytes: number;
}

/** Encodes frames into one reused buffer. */
export class FrameWriter {
  /** The buffer to which the caller writes a frame's body, between `begin` and `end`. */
  readonly body: ByteWriter = new ByteWriter(65_536);
  #salt = 0;
  #checksum = 0;
  #frameOffset = 0;

  /** All frames written since `reset`. The view is valid until the next write. */
  get bytes(): Uint8Array {
    return this.body.peek(0);
  }

  /** Checksum of the last frame. */
  get checksum(): number {
    return this.#checksum;
  }

  /** Empties the buffer. The checksum of the next frame is chained to `link`. */
  reset(link: ChecksumSeed): void {
    this.body.clear();
    this.#salt = link.salt;
    this.#checksum = link.checksum;
  }

  /** Starts a frame. */
  begin(type: number): void {
    this.#frameOffset = this.body.sizeBytes;
    this.body.u32(type);
    this.body.u32(0);
  }

  /**
   * Ends the frame.
   *
   * @throws {RangeError} if its body is longer than a reader accepts
   */
  end(): void {
    const bodyBytes = this.body.sizeBytes - this.#frameOffset - FRAME_HEADER_BYTES;
    if (bodyBytes > FRAME_BODY_BYTES_MAX) {
      throw new RangeError(`Cannot log a record of ${bodyBytes} bytes`);
    }
    this.body.setU32(this.#frameOffset + LENGTH_OFFSET_BYTES, bodyBytes);
    const seed = initialChecksumOf(this.#salt, this.#checksum);
    this.#checksum = crc32(this.body.peek(this.#frameOffset), seed);
    this.body.u32(this.#checksum);
  }
}

/** Reads the frame at `offsetBytes`, or returns why it is invalid. */
export function readFrame(
  bytes: Uint8Array,
  { offsetBytes, link }: { readonly offsetBytes: number; readonly link: ChecksumSeed },
): Frame | string {
  if (bytes.length - offsetBytes < FRAME_OVERHEAD_BYTES) return "Record is truncated";
  const type = bytes[offsetBytes]!;
  if (type === 0) return "Record has no type";
  const length = readU32(bytes, offsetBytes + LENGTH_OFFSET_BYTES);
  if (length > FRAME_BODY_BYTES_MAX) return "Record exceeds the maximum size";
  const bodyEnd = offsetBytes + FRAME_HEADER_BYTES + length;
  if (bodyEnd + 4 > bytes.length) return "Record is truncated";
  const checksum = readU32(bytes, bodyEnd);
  const seed = initialChecksumOf(link.salt, link.checksum);
  const content = bytes.subarray(offsetBytes, bodyEnd);
  if (checksum !== crc32(content, seed)) return "Checksum does not match";
  return { type, content, checksum, endBytes: bodyEnd + 4 };
}

/**
 * Reads a frame in which only the stored checksum is corrupt. That is the case if the next frame is
 * valid when chained to the recomputed checksum. Otherwise returns null.
 */
export function readFrameWithCorruptChecksum(
  bytes: Uint8Array,
  { offsetBytes, link }: { readonly offsetBytes: number; readonly link: ChecksumSeed },
): Frame | null {
  if (bytes.length - offsetBytes < FRAME_OVERHEAD_BYTES) return null;
  const bodyEnd = offsetBytes + FRAME_HEADER_BYTES +
    readU32(bytes, offsetBytes + LENGTH_OFFSET_BYTES);
  const endBytes = bodyEnd + 4;
  if (endBytes >= bytes.length) return null;
  const content = bytes.subarray(offsetBytes, bodyEnd);
  const checksum = crc32(content, initialChecksumOf(link.salt, link.checksum));
  const next = readFrame(bytes, {
    offsetBytes: endBytes,
    link: { salt: link.salt, checksum },
  });
  return typeof next === "string"
    ? null
    : { type: bytes[offsetBytes]!, content, checksum, endBytes };
}

/** Returns where the frame at an offset ends according to its length field, which is not checked. */
export function frameEndAt(bytes: Uint8Array, offsetBytes: number): number {
  return offsetBytes + FRAME_OVERHEAD_BYTES + readU32(bytes, offsetBytes + LENGTH_OFFSET_BYTES);
}

/** Returns a reader of the body. */
export function bodyReaderOf(frame: Frame): ByteReader {
  const reader = new ByteReader(frame.content);
  reader.u32();
  reader.u32();
  return reader;
}

/** Reads four bytes as a little-endian number. */
export function readU32(bytes: Uint8Array, offset: number): number {
  const low = bytes[offset]! | (bytes[offset + 1]! << 8) | (bytes[offset + 2]! << 16);
  return (low | (bytes[offset + 3]! << 24)) >>> 0;
}

const LENGTH_OFFSET_BYTES = 4;

// Adds the two, because XOR would give zero for the first frame, where both are the header's
// checksum.
function initialChecksumOf(salt: number, checksum: number): number {
  return (salt + checksum) >>> 0;
}
