/**
 * The frames of an open link: one byte for version and type, a checksum, and one message. TCP's
 * checksum has only 16 bits, and a flipped bit in a term or an index could corrupt the whole
 * cluster.
 *
 * @module
 */

import { LIMITS } from "@raftkv/core";
import { ByteSlab } from "@raftkv/core/codec";
import { crc32 } from "node:zlib";

/** The version of the frames, in the upper four bits of the first byte. */
const FRAME_VERSION = 2;

/** Size of version, type and checksum. */
const HEADER_BYTES = 5;

/** Largest frame in bytes. */
export const FRAME_BYTES_MAX: number = LIMITS.messageBytesMax + HEADER_BYTES;

const TYPE_MESSAGE = 1;
const TYPE_PING = 2;

const versionAndTypeByte = (type: number): number => (FRAME_VERSION << 4) | type;

/** A decoded frame. */
type ParsedFrame =
  | { readonly kind: "message"; readonly message: Uint8Array }
  | { readonly kind: "ping" }
  | { readonly kind: "malformed"; readonly reason: string };

const PARSED_PING_FRAME: ParsedFrame = { kind: "ping" };

/** Creates a ping. Each is a new array, since a socket may keep the bytes that it sends. */
export function encodePingFrame(): Uint8Array<ArrayBuffer> {
  return Uint8Array.of(versionAndTypeByte(TYPE_PING));
}

/** Encodes a message as a frame. It copies the message, so that the sender may reuse its buffer. */
export function encodeMessageFrame(message: Uint8Array): Uint8Array<ArrayBuffer> {
  const frame = outgoingFramePool.keep(outgoingFramePool.reserve(message.length + HEADER_BYTES));
  const checksum = crc32(message);
  frame[0] = versionAndTypeByte(TYPE_MESSAGE);
  frame[1] = checksum >>> 24;
  frame[2] = checksum >>> 16;
  frame[3] = checksum >>> 8;
  frame[4] = checksum;
  frame.set(message, HEADER_BYTES);
  return frame as Uint8Array<ArrayBuffer>;
}

/** The pool from which outgoing frames are allocated. A frame holds its bytes until it is written. */
const outgoingFramePool = new ByteSlab();

/** Decodes a frame. Its message is a view of `frame`. */
export function parseFrame(frame: Uint8Array): ParsedFrame {
  const header = frame[0];
  if (header === undefined) return malformedFrameResult("Frame is empty");
  if (frame.length > FRAME_BYTES_MAX) {
    return malformedFrameResult(`Frame has ${frame.length} bytes, more than ${FRAME_BYTES_MAX}`);
  }
  if (header === versionAndTypeByte(TYPE_MESSAGE)) return parseMessageFrame(frame);
  if (header === versionAndTypeByte(TYPE_PING)) {
    return frame.length === 1
      ? PARSED_PING_FRAME
      : malformedFrameResult(`Ping has ${frame.length} bytes, not 1`);
  }
  if (header >> 4 !== FRAME_VERSION) {
    return malformedFrameResult(`Frame has unknown version ${header >> 4}`);
  }
  return malformedFrameResult(`Frame has unknown type ${header & 0x0f}`);
}

function parseMessageFrame(frame: Uint8Array): ParsedFrame {
  if (frame.length < HEADER_BYTES) {
    return malformedFrameResult(`Message frame has ${frame.length} bytes, fewer than its header`);
  }
  const checksum = (frame[1]! << 24 | frame[2]! << 16 | frame[3]! << 8 | frame[4]!) >>> 0;
  const message = frame.subarray(HEADER_BYTES);
  const isWhole = crc32(message) === checksum;
  return isWhole ? { kind: "message", message } : malformedFrameResult("Checksum does not match");
}

function malformedFrameResult(reason: string): ParsedFrame {
  return { kind: "malformed", reason };
}
