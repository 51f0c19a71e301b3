// The encoding of the messages between nodes.
//
// ```text
// version u8 = 1, type u8, fields of that type, nothing else
// ```
//
// `message_layout.ts` has the fields. The transport adds length, checksum and the sender's identity.

import type { Message } from "../raft/message.ts";
import { ByteReader } from "./byte_reader.ts";
import { ByteSlab } from "./byte_slab.ts";
import { ByteWriter } from "./byte_writer.ts";
import { DecodeError } from "./decode_error.ts";
import { ENTRY_HEADER_BYTES_MAX } from "./entry_codec.ts";
import { MESSAGE_LAYOUT } from "./message_layout.ts";

/** The reason why bytes are not a message. */
interface DecodeFailure {
  /** Distinguishes a failure from a {@linkcode Message}. */
  readonly type: "malformed";
  /** What is wrong with the bytes. */
  readonly reason: string;
  /** The position in the input at which decoding failed. */
  readonly offsetBytes: number;
}

/** Encodes a message. */
export function encodeMessage(message: Message): Uint8Array {
  const writer = new ByteWriter(messageSlab.reserve(estimateMessageBytes(message)));
  writer.u8(MESSAGE_FORMAT_VERSION);
  MESSAGE_LAYOUT.write(writer, message);
  return messageSlab.keep(writer.finish());
}

/**
 * Decodes a message. Never throws, and uses memory in proportion to `bytes`, whatever they are.
 *
 * @param bytes Must not change afterwards: payloads in the message are views of it.
 */
export function decodeMessage(bytes: Uint8Array): Message | DecodeFailure {
  const reader = new ByteReader(bytes);
  try {
    const message = readMessage(reader);
    reader.end();
    return message;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return { type: "malformed", reason: error.reason, offsetBytes: error.offsetBytes };
  }
}

function readMessage(reader: ByteReader): Message {
  if (reader.u8() !== MESSAGE_FORMAT_VERSION) reader.fail("Message is of an unknown version");
  return MESSAGE_LAYOUT.read(reader);
}

/** Estimates the size of an encoded message, so that a large payload is normally copied only once. */
function estimateMessageBytes(message: Message): number {
  switch (message.type) {
    case "append_request":
    case "entries_response": {
      let size = SMALL_MESSAGE_BYTES;
      for (const { payload, proposal } of message.entries) {
        size += ENTRY_HEADER_BYTES_MAX + payload.length + (proposal ? PROPOSAL_ID_BYTES_MAX : 0);
      }
      return size;
    }
    case "entries_request":
      return SMALL_MESSAGE_BYTES + LOG_POSITION_BYTES_MAX * message.positions.length;
    case "snapshot_request":
    case "snapshot_supply":
      return SNAPSHOT_CHUNK_HEADER_BYTES + message.chunk.data.length;
    case "forward_request":
      return SMALL_MESSAGE_BYTES + message.payload.length;
    case "forward_response":
      return SMALL_MESSAGE_BYTES + (message.end.kind === "applied" ? message.end.result.length : 0);
    default:
      return SMALL_MESSAGE_BYTES;
  }
}

/**
 * Shared memory for encoded messages until they are sent. Allocating a buffer for each message
 * would take longer than encoding it.
 */
const messageSlab = new ByteSlab();

const MESSAGE_FORMAT_VERSION = 1;
const SMALL_MESSAGE_BYTES = 64;
const SNAPSHOT_CHUNK_HEADER_BYTES = 1_024;
const LOG_POSITION_BYTES_MAX = 16;
const PROPOSAL_ID_BYTES_MAX = 16;
