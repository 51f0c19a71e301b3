// Encodes and decodes etcd's messages as Protocol Buffers, each after the prefix that gRPC gives it.

import protobufjs from "protobufjs/minimal.js";
import { bytesOf, copyIfTransient, varintBytes } from "@raftkv/core/codec";
import { MESSAGE_PREFIX_BYTES } from "../../listener/grpc.ts";
import {
  CHUNK_BYTES,
  encodedSizeUpToCutoff,
  type Field,
  fieldValuePages,
  type Message,
  type MessageType,
  shouldEncodeField,
  sizeOfValue,
  toNumberIfSafe,
  WIRE_TYPES,
} from "./message_type.ts";
import { PagedList } from "./paged_list.ts";
import { ETCD_ERRORS, GrpcError, STATUS } from "./status.ts";

/**
 * Decodes a message without its gRPC prefix. Its byte fields are views of `bytes`, not copies.
 *
 * @throws {GrpcError} if it is malformed, or has more parts than any valid request
 */
export function decode(type: MessageType, bytes: Uint8Array): Message {
  try {
    return new Decoder(bytes).message(type, 0);
  } catch (error) {
    if (error instanceof GrpcError) throw error;
    const reason = (error as Error).message;
    throw new GrpcError(STATUS.internal, `grpc: error unmarshalling request: ${reason}`);
  }
}

/**
 * The maximum nesting depth of a request. A transaction has at most 128 levels, with two messages
 * on each.
 */
const DEPTH_MAX = 260;
/** Most items in all lists of a message. */
const DECODED_LIST_ITEMS_MAX = 32_768;

class Decoder {
  readonly #reader: protobufjs.Reader;
  #itemsLeft = DECODED_LIST_ITEMS_MAX;

  constructor(bytes: Uint8Array) {
    this.#reader = new protobufjs.Reader(bytes);
  }

  /** Reads fields up to the reader's end. */
  message(type: MessageType, depth: number): Message {
    if (depth > DEPTH_MAX) throw ETCD_ERRORS.tooManyOperations;
    const reader = this.#reader;
    const message = { ...type.defaults };
    let member: Field | null = null;
    while (reader.pos < reader.len) {
      const tag = reader.tag();
      const field = type.byNumber[tag >>> 3];
      if (field === undefined) reader.skipType(tag & 7, 0, tag >>> 3);
      else if (field.isList) this.#addItems(message, field, { tag, depth });
      else {
        if (field.isInOneof && member !== null) delete message[member.name];
        if (field.isInOneof) member = field;
        message[field.name] = this.#value(checkWireType(field, tag), depth);
      }
    }
    return message;
  }

  #addItems(message: Message, field: Field, { tag, depth }: { tag: number; depth: number }): void {
    if ((message[field.name] as unknown[]).length === 0) message[field.name] = [];
    const items = message[field.name] as unknown[];
    const isPacked = tag !== field.tag && (tag & 7) === WIRE_TYPES.delimited;
    const outerEnd = isPacked ? this.#enter() : 0;
    if (!isPacked) checkWireType(field, tag);
    while (!isPacked || this.#reader.pos < this.#reader.len) {
      if (--this.#itemsLeft < 0) throw ETCD_ERRORS.tooManyOperations;
      items.push(this.#value(field, depth));
      if (!isPacked) return;
    }
    this.#reader.len = outerEnd;
  }

  #value(field: Field, depth: number): unknown {
    const reader = this.#reader;
    switch (field.kind) {
      case "message": {
        const outerEnd = this.#enter();
        const message = this.message(field.type!, depth + 1);
        reader.len = outerEnd;
        return message;
      }
      case "bytes":
        return reader.bytes();
      case "string":
        return reader.string();
      case "bool":
        return reader.bool();
      case "enum":
        return reader.int32();
      case "int64":
        return integerFromLong(reader.int64());
      case "uint64":
        return integerFromLong(reader.uint64());
    }
  }

  /**
   * Reads a length prefix, and limits the reader to that many bytes. Returns the previous limit,
   * for the caller to restore.
   */
  #enter(): number {
    const reader = this.#reader;
    const { len: outerEnd } = reader;
    const end = reader.size() + reader.pos;
    if (end > outerEnd) throw new RangeError("A field is longer than its message");
    reader.len = end;
    return outerEnd;
  }
}

function checkWireType(field: Field, tag: number): Field {
  if (tag === field.tag) return field;
  throw new TypeError(`Wrong wire type ${tag & 7} for field ${field.jsonName}`);
}

function integerFromLong({ low, high, unsigned }: protobufjs.Long): number | bigint {
  if (high === 0) return low >>> 0;
  return toNumberIfSafe(BigInt(unsigned ? high >>> 0 : high) << 32n | BigInt(low >>> 0));
}

/** Encodes a message with its prefix; null if it is so large that it needs {@linkcode encodeInChunks}. */
export function maybeEncodeSmallGrpcMessage(
  type: MessageType,
  message: Message,
): Uint8Array | null {
  const sizeBytes = encodedSizeUpToCutoff(type, message);
  if (sizeBytes > CHUNK_BYTES) return null;
  writeGrpcLengthPrefix(sizeBytes);
  writeMessage(type, message);
  return writer.finish();
}

/**
 * Encodes a message with its gRPC prefix, one chunk per step, so that only one chunk is in memory.
 * A step that only measures or reads yields null. The prefix contains the size, so a paged list is
 * read twice.
 */
export function* encodeInChunks(type: MessageType, message: Message): Generator<Uint8Array | null> {
  const layout = yield* measureInSteps(type, message);
  writeGrpcLengthPrefix(layout.sizeBytes);
  yield* writeInChunks(type, message, layout);
  if (writer.pos > 0) yield writer.finish();
}

/** The measured sizes of a large message and of the large messages nested in it. */
interface MeasuredMessageSizes {
  readonly sizeBytes: number;
  /** The sizes of the large messages in it, by their positions among all its values. */
  readonly nested: ReadonlyMap<number, MeasuredMessageSizes>;
}

function* measureInSteps(
  type: MessageType,
  message: Message,
): Generator<null, MeasuredMessageSizes> {
  const nested = new Map<number, MeasuredMessageSizes>();
  let sizeBytes = 0;
  let steppedBytes = 0;
  let position = 0;
  for (const field of type.fields) {
    const value = message[field.name];
    if (!shouldEncodeField(field, value)) continue;
    for (const page of fieldValuePages(field, value, { values: "lengths" })) {
      for (const item of page) {
        let itemBytes = sizeOfValue(field, item);
        if (itemBytes > CHUNK_BYTES && field.type !== null) {
          const layout = yield* measureInSteps(field.type, item as Message);
          nested.set(position, layout);
          itemBytes = varintBytes(field.tag) + varintBytes(layout.sizeBytes) + layout.sizeBytes;
        }
        position++;
        sizeBytes += itemBytes;
        if (sizeBytes - steppedBytes <= CHUNK_BYTES) continue;
        steppedBytes = sizeBytes;
        yield null;
      }
      if (value instanceof PagedList) yield null;
    }
  }
  return { sizeBytes, nested };
}

function* writeInChunks(
  type: MessageType,
  message: Message,
  { nested }: MeasuredMessageSizes,
): Generator<Uint8Array | null, void> {
  let position = 0;
  for (const field of type.fields) {
    const value = message[field.name];
    if (!shouldEncodeField(field, value)) continue;
    for (const page of fieldValuePages(field, value)) {
      for (const item of page) {
        const layout = nested.get(position++);
        if (layout !== undefined) {
          writer.uint32(field.tag).uint32(layout.sizeBytes);
          yield* writeInChunks(field.type!, item as Message, layout);
        } else if (item instanceof Uint8Array && item.length > CHUNK_BYTES) {
          writer.uint32(field.tag).uint32(item.length);
          yield* flushSharedWriter();
          for (let at = 0; at < item.length; at += CHUNK_BYTES) {
            yield copyIfTransient(item.subarray(at, at + CHUNK_BYTES));
          }
          writer.pos = 0;
        } else writeValue(field, item);
        if (writer.pos >= CHUNK_BYTES / 2) yield* flushSharedWriter();
      }
      if (value instanceof PagedList) yield* flushSharedWriter();
    }
  }
}

/**
 * Yields what the shared writer holds, and resets it afterwards. Other messages may use the writer
 * before this one goes on.
 */
function* flushSharedWriter(): Generator<Uint8Array | null, void> {
  yield writer.pos > 0 ? writer.finish() : null;
  writer.pos = 0;
}

/** One writer that all messages share. That is safe, since each step empties it first. */
const writer = new protobufjs.Writer();

function writeGrpcLengthPrefix(sizeBytes: number): void {
  const { buf } = writer;
  buf[0] = 0;
  for (let at = 1; at < MESSAGE_PREFIX_BYTES; at++) buf[at] = sizeBytes >>> 8 * (4 - at);
  writer.pos = MESSAGE_PREFIX_BYTES;
}

function writeMessage(type: MessageType, message: Message): void {
  for (const field of type.fields) {
    const value = message[field.name];
    if (!shouldEncodeField(field, value)) continue;
    if (!field.isList) writeValue(field, value);
    else for (const item of value as readonly unknown[]) writeValue(field, item);
  }
}

function writeValue(field: Field, value: unknown): unknown {
  writer.uint32(field.tag);
  switch (field.kind) {
    case "message":
      writer.fork();
      writeMessage(field.type!, value as Message);
      return writer.ldelim();
    case "bytes":
      if (typeof value !== "string") return writer.bytes(value as Uint8Array);
      return /[\x80-\xff]/.test(value) ? writer.bytes(bytesOf(value)) : writer.string(value);
    case "string":
      return writer.string((value as string).toWellFormed());
    case "bool":
      return writer.bool(value as boolean);
    default:
      return writer.int64(typeof value === "bigint" ? longFromBigint(value) : value as number);
  }
}

function longFromBigint(value: bigint): protobufjs.Long {
  const low = Number(BigInt.asIntN(32, value));
  return { low, high: Number(BigInt.asIntN(32, value >> 32n)), unsigned: false };
}
