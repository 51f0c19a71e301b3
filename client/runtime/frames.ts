// The frames of a WebSocket, as a client without extensions sends and receives them (RFC 6455, section 5).

import { concatBytes } from "@raftkv/core/bytes";

/** The kinds of frame. */
export const OPCODES = { continuation: 0, text: 1, close: 8, ping: 9, pong: 10 } as const;

/** A frame from a server. */
export interface Frame {
  /** Whether this is the last frame of its message (the FIN bit). */
  readonly isFinal: boolean;
  readonly opcode: number;
  readonly payload: Uint8Array;
}

/** Random bytes for the masks of many frames. A call for each would cost more than the rest of a frame. */
const randomMaskPool = new Uint8Array(4_096);
let maskPoolBytesUsed = randomMaskPool.length;

/** Returns a whole message as one masked frame. */
export function encodeFrame(opcode: number, payload: Uint8Array): Uint8Array {
  const { length } = payload;
  const lengthBytes = length < 126 ? 0 : length < 65_536 ? 2 : 8;
  const start = 2 + lengthBytes + 4;
  const frame = new Uint8Array(start + length);
  frame[0] = 0x80 | opcode;
  frame[1] = 0x80 | (lengthBytes === 0 ? length : lengthBytes === 2 ? 126 : 127);
  for (let at = 1 + lengthBytes, rest = length; at > 1; at--, rest >>>= 8) frame[at] = rest;
  if (maskPoolBytesUsed === randomMaskPool.length) {
    crypto.getRandomValues(randomMaskPool);
    maskPoolBytesUsed = 0;
  }
  const mask = randomMaskPool.subarray(maskPoolBytesUsed, maskPoolBytesUsed += 4);
  frame.set(mask, start - 4);
  for (let at = 0; at < length; at++) frame[start + at] = payload[at]! ^ mask[at & 3]!;
  return frame;
}

/** Collects bytes, and divides them into frames. */
export class FrameReader {
  #chunks: Uint8Array[] = [];
  /** The least number of bytes that must still arrive before the next frame is complete. */
  #missing = 0;

  /** Whether the reader holds the beginning of an incomplete frame. */
  get isInFrame(): boolean {
    return this.#chunks.length > 0;
  }

  /**
   * Yields the frames that a chunk completes.
   *
   * @throws {Error} if a frame is masked, or uses an extension
   */
  *read(chunk: Uint8Array): Generator<Frame, void, undefined> {
    this.#chunks.push(chunk);
    this.#missing -= chunk.length;
    if (this.#missing > 0) return;
    let bytes = joinChunks(this.#chunks);
    for (;;) {
      // Header bytes that have not arrived count as zeros. The computed frame is then still longer
      // than the bytes at hand, so the loop waits for more.
      const [first = 0, second = 0] = bytes;
      if (first & 0x70 || second & 0x80) throw new Error("Invalid frame: Mask or reserved bit set");
      const start = second < 126 ? 2 : second === 126 ? 4 : 10;
      let length = start === 2 ? second : 0;
      for (let at = 2; at < start; at++) length = length * 256 + (bytes[at] ?? 0);
      this.#missing = start + length - bytes.length;
      if (this.#missing > 0) break;
      const payload = bytes.subarray(start, start + length);
      yield { isFinal: first >= 0x80, opcode: first & 0x0f, payload };
      bytes = bytes.subarray(start + length);
    }
    this.#chunks = bytes.length === 0 ? [] : [bytes];
  }
}

/** Returns the bytes of all chunks. Most frames arrive in one chunk, which is not copied. */
export function joinChunks(chunks: readonly Uint8Array[]): Uint8Array {
  return chunks.length === 1 ? chunks[0]! : concatBytes(chunks);
}
