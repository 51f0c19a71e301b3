/**
 * The encoding of the messages between nodes.
 *
 * ```text
 * version u8 = 1, type u8, fields of that type, nothing else
 * ```
 *
 * The transport adds length, checksum and the sender's identity.
 *
 * @module
 */

import {
  isReplicaMessage,
  type Message,
  type RaftMessage,
  type ReplicaMessage,
} from "../raft/message.ts";
import { ByteReader } from "./byte_reader.ts";
import { ByteSlab } from "./byte_slab.ts";
import { ByteWriter } from "./byte_writer.ts";
import { DecodeError } from "./decode_error.ts";
import { ENTRY_HEADER_BYTES_MAX } from "./entry_codec.ts";
import { readRaftMessage, writeRaftMessage } from "./raft_message_codec.ts";
import { readReplicaMessage, writeReplicaMessage } from "./replica_message_codec.ts";
import { EnumCodec } from "./enum_codec.ts";

/** The reason why bytes are not a message. */
export interface DecodeFailure {
  /** Distinguishes it from a {@linkcode Message}. */
  readonly type: "malformed";
  /** The fault. */
  readonly reason: string;
  /** The offset of the fault. */
  readonly offsetBytes: number;
}

/** Encodes a message. */
export function encodeMessage(message: Message): Uint8Array {
  const writer = new ByteWriter(messages.reserve(sizeBytesExpected(message)));
  writer.u8(VERSION);
  if (isReplicaMessage(message)) {
    writer.u8(REPLICA_TYPES.tagOf(message.type));
    writeReplicaMessage(writer, message);
  } else {
    writer.u8(RAFT_TYPES.tagOf(message.type));
    writeRaftMessage(writer, message);
  }
  return messages.keep(writer.finish());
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
  if (reader.u8() !== VERSION) reader.fail("Message is of an unknown version");
  const tag = reader.u8();
  const raftType = RAFT_TYPES.nameOf(tag);
  if (raftType !== undefined) return readRaftMessage(raftType, reader);
  const replicaType = REPLICA_TYPES.nameOf(tag) ?? reader.fail("Message is of an unknown type");
  return readReplicaMessage(replicaType, reader);
}

/** Returns a buffer size that holds the whole message, so that a large payload is copied once. */
function sizeBytesExpected(message: Message): number {
  switch (message.type) {
    case "append_request":
    case "entries_response": {
      let size = SMALL_MESSAGE_BYTES;
      for (const { payload, proposal } of message.entries) {
        size += ENTRY_HEADER_BYTES_MAX + payload.length + (proposal ? PROPOSAL_BYTES_MAX : 0);
      }
      return size;
    }
    case "entries_request":
      return SMALL_MESSAGE_BYTES + POSITION_BYTES_MAX * message.positions.length;
    case "snapshot_request":
    case "snapshot_supply":
      return CHUNK_HEADER_BYTES + message.chunk.data.length;
    case "forward_request":
      return SMALL_MESSAGE_BYTES + message.payload.length;
    case "forward_response":
      return SMALL_MESSAGE_BYTES + (message.end.kind === "applied" ? message.end.result.length : 0);
    default:
      return SMALL_MESSAGE_BYTES;
  }
}

/** Memory for messages until they are sent: a buffer for each takes longer than the encoding. */
const messages = new ByteSlab();

const VERSION = 1;
const SMALL_MESSAGE_BYTES = 64;
const CHUNK_HEADER_BYTES = 1_024;
const POSITION_BYTES_MAX = 16;
const PROPOSAL_BYTES_MAX = 16;

const RAFT_TYPES = new EnumCodec<RaftMessage["type"]>({
  pre_vote_request: 1,
  pre_vote_response: 2,
  vote_request: 3,
  vote_response: 4,
  append_request: 5,
  append_accepted: 6,
  append_rejected: 7,
  heartbeat_request: 8,
  heartbeat_response: 9,
  snapshot_request: 10,
  snapshot_response: 11,
  timeout_now: 12,
});

const REPLICA_TYPES = new EnumCodec<ReplicaMessage["type"]>({
  forward_request: 32,
  forward_response: 33,
  read_index_request: 34,
  read_index_response: 35,
  status_request: 36,
  status_response: 37,
  state_hash: 38,
  order_request: 39,
  order_response: 40,
  entries_request: 41,
  entries_response: 42,
  snapshot_supply: 43,
  report_request: 44,
  report_response: 45,
  backup_report: 48,
  host_report: 49,
  machine_report: 50,
});
