// Reads the frames of HTTP/2, and checks the form of each (RFC 9113, sections 4 and 6).

import { Buffer } from "node:buffer";

/** The types of frames. */
export const FRAME_TYPE = {
  data: 0,
  headers: 1,
  priority: 2,
  reset: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goAway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const;

/** The flags of frames. */
export const FLAG = { endStream: 1, ack: 1, endHeaders: 4, padded: 8, priority: 32 } as const;

/** The codes with which a stream or a connection ends. */
export const HTTP2_ERROR_CODE = {
  none: 0,
  protocol: 1,
  internal: 2,
  flowControl: 3,
  streamClosed: 5,
  frameSize: 6,
  refusedStream: 7,
  cancel: 8,
  compression: 9,
  enhanceYourCalm: 11,
} as const;

/** The size of a frame without its payload. */
export const HTTP2_FRAME_HEADER_BYTES = 9;

/** Most bytes of a frame's payload, in both directions. */
export const PAYLOAD_BYTES_MAX = 16_384;

/** A protocol violation by the client, which ends its connection. */
export class Http2ConnectionError extends Error {
  /** One of {@linkcode HTTP2_ERROR_CODE}. */
  readonly code: number;

  constructor(code: number) {
    super(`Cannot continue with HTTP/2: Error ${code}`);
    this.code = code;
  }
}

/**
 * An HTTP/2 frame, without its padding. A HEADERS frame has the whole header block, including its
 * continuations.
 */
export interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly streamId: number;
  /** The payload without padding. It is valid only until the next socket read. */
  readonly payload: Uint8Array;
  /** The size with padding, which flow control counts. */
  readonly sizeBytes: number;
}

/** Reads an unsigned big-endian integer of 32 bits. */
export function u32At(bytes: Uint8Array, at: number): number {
  return (bytes[at]! << 24 | bytes[at + 1]! << 16 | bytes[at + 2]! << 8 | bytes[at + 3]!) >>> 0;
}

/** Splits the bytes of a connection into frames. */
export class FrameReader {
  readonly #blockBytesMax: number;
  readonly #bytes: Uint8Array;
  #start = 0;
  #end: number;
  #awaits: "preface" | "settings" | "any" = "preface";
  /** A header block whose end has not arrived. */
  #block: { readonly first: Frame; readonly parts: Uint8Array[]; sizeBytes: number } | null = null;

  /** @param received The bytes after the part of the preface that looks like HTTP/1.1. */
  constructor(received: Uint8Array, blockBytesMax: number) {
    this.#blockBytesMax = blockBytesMax;
    this.#bytes = new Uint8Array(Math.max(received.length, 2 * PAYLOAD_BYTES_MAX));
    this.#bytes.set(received);
    this.#end = received.length;
  }

  /** The size of an incomplete header block that is waiting for its continuation. */
  get heldBytes(): number {
    return this.#block?.sizeBytes ?? 0;
  }

  /** Returns the buffer for the next socket read. */
  space(): Uint8Array {
    this.#bytes.copyWithin(0, this.#start, this.#end);
    this.#end -= this.#start;
    this.#start = 0;
    return this.#bytes.subarray(this.#end);
  }

  /** Records how many bytes were read into the buffer from `space`. */
  received(sizeBytes: number): void {
    this.#end += sizeBytes;
  }

  /**
   * Returns the next frame, or null if it has not arrived whole.
   *
   * @throws {Http2ConnectionError} if it is malformed or out of place
   */
  next(): Frame | null {
    for (let frame = this.#take(); frame !== null; frame = this.#take()) {
      const { type, flags, streamId, payload } = frame;
      const isInPlace = this.#block === null
        ? type !== FRAME_TYPE.continuation
        : type === FRAME_TYPE.continuation && streamId === this.#block.first.streamId;
      if (!isInPlace) throw new Http2ConnectionError(HTTP2_ERROR_CODE.protocol);
      const isLast = (flags & FLAG.endHeaders) !== 0;
      if (this.#block === null && (type !== FRAME_TYPE.headers || isLast)) return frame;
      const block = this.#block ??= { first: frame, parts: [], sizeBytes: 0 };
      block.parts.push(payload.slice());
      // Each frame counts as at least 1 KiB, or a client could send empty continuations for ever.
      block.sizeBytes += Math.max(payload.length, 1_024);
      if (block.sizeBytes > this.#blockBytesMax) {
        throw new Http2ConnectionError(HTTP2_ERROR_CODE.enhanceYourCalm);
      }
      if (!isLast) continue;
      this.#block = null;
      return { ...block.first, payload: Buffer.concat(block.parts) };
    }
    return null;
  }

  #take(): Frame | null {
    const bytes = this.#bytes;
    if (this.#awaits === "preface") {
      if (this.#end < PREFACE_END.length) return null;
      if (PREFACE_END.some((byte, at) => bytes[at] !== byte)) {
        throw new Http2ConnectionError(HTTP2_ERROR_CODE.protocol);
      }
      this.#start = PREFACE_END.length;
      this.#awaits = "settings";
    }
    const at = this.#start;
    if (this.#end - at < HTTP2_FRAME_HEADER_BYTES) return null;
    const sizeBytes = u32At(bytes, at) >>> 8;
    if (sizeBytes > PAYLOAD_BYTES_MAX) throw new Http2ConnectionError(HTTP2_ERROR_CODE.frameSize);
    if (this.#end - at < HTTP2_FRAME_HEADER_BYTES + sizeBytes) return null;
    const type = bytes[at + 3]!;
    const flags = bytes[at + 4]!;
    if (this.#awaits === "settings" && type !== FRAME_TYPE.settings) {
      throw new Http2ConnectionError(HTTP2_ERROR_CODE.protocol);
    }
    this.#awaits = "any";
    let from = at + HTTP2_FRAME_HEADER_BYTES;
    let to = this.#start = from + sizeBytes;
    if (type <= FRAME_TYPE.headers && (flags & FLAG.padded) !== 0) to -= bytes[from++] ?? 0;
    if (type === FRAME_TYPE.headers && (flags & FLAG.priority) !== 0) from += 5;
    const streamId = u32At(bytes, at + 5) & 0x7fff_ffff;
    const frame = { type, flags, streamId, payload: bytes.subarray(from, to), sizeBytes };
    if (from > to || !hasValidStreamId(frame)) {
      throw new Http2ConnectionError(HTTP2_ERROR_CODE.protocol);
    }
    if (!hasValidSize(frame)) throw new Http2ConnectionError(HTTP2_ERROR_CODE.frameSize);
    return frame;
  }
}

function hasValidStreamId({ type, streamId }: Frame): boolean {
  switch (type) {
    case FRAME_TYPE.data:
    case FRAME_TYPE.headers:
    case FRAME_TYPE.reset:
      return streamId % 2 === 1;
    case FRAME_TYPE.priority:
      return streamId !== 0;
    case FRAME_TYPE.settings:
    case FRAME_TYPE.ping:
    case FRAME_TYPE.goAway:
      return streamId === 0;
    default:
      return type !== FRAME_TYPE.pushPromise;
  }
}

function hasValidSize({ type, flags, sizeBytes }: Frame): boolean {
  switch (type) {
    case FRAME_TYPE.reset:
    case FRAME_TYPE.windowUpdate:
      return sizeBytes === 4;
    case FRAME_TYPE.priority:
      return sizeBytes === 5;
    case FRAME_TYPE.ping:
      return sizeBytes === 8;
    case FRAME_TYPE.goAway:
      return sizeBytes >= 8;
    case FRAME_TYPE.settings:
      return (flags & FLAG.ack) === 0 ? sizeBytes % 6 === 0 : sizeBytes === 0;
    default:
      return true;
  }
}

const PREFACE_END = Buffer.from("SM\r\n\r\n");
