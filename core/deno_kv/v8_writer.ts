// Writes V8's serialization format, in the version that both Node and Deno read.

import { ByteWriter } from "../codec/byte_writer.ts";
import { V8_HEADER, writeV8BigInt, writeV8Double } from "../kv/records/deno_value.ts";
import {
  type ErrorStart,
  isPrimitive,
  type Leaf,
  type Primitive,
  type Start,
  type Token,
} from "./token.ts";
import {
  DENO_HOST_OBJECT_MARKER,
  ERROR_CLASS_NAMES_BY_TAG,
  ERROR_FIELD_TAGS,
  REGEXP_FLAGS_IN_BIT_ORDER,
  V8_FORMAT_TAGS,
  VIEW_TAGS,
  VIEW_TYPES_BY_NODEJS_INDEX,
} from "./v8_format.ts";

/** An object, array or other container that is still being written. */
interface OpenContainer {
  readonly start: Start;
  /**
   * The number of properties or values written so far, without the items of a dense array. V8's
   * format has this count at the container's end.
   */
  count: number;
  /** The index of the next item of an array. */
  index: number;
}

/**
 * Writes the tokens of one value in V8's serialization format. The start token of an array or an
 * error must already have its final fields, such as `length` and `stack`.
 */
export class V8Writer {
  readonly #writer: ByteWriter;
  readonly #open: OpenContainer[] = [];
  /**
   * Maps each object's ordinal among the tokens to the id by which V8's references name it. They
   * differ because the buffer of a view has an id too.
   */
  readonly #ids: number[] = [];
  #nextId = 0;
  #isAfterName = false;

  /**
   * Starts a value by writing V8's header. `sizeOrBuffer` is the expected size in bytes, or a buffer to
   * write into.
   */
  constructor(sizeOrBuffer?: number | Uint8Array) {
    this.#writer = new ByteWriter(sizeOrBuffer);
    this.#writer.raw(V8_HEADER);
  }

  /** The number of bytes written. */
  get sizeBytes(): number {
    return this.#writer.sizeBytes;
  }

  /** Writes the next token. */
  write(token: Token): void {
    const writer = this.#writer;
    const open = this.#open.at(-1);
    if (isPrimitive(token)) {
      this.#beforeValue(open);
      return writePrimitive(writer, token);
    }
    switch (token.kind) {
      case "name":
        open!.count++;
        this.#isAfterName = true;
        return writePrimitive(writer, token.name);
      case "holes":
        open!.index += token.count;
        return;
      case "end":
        return writeContainerEnd(writer, this.#open.pop()!);
      case "reference":
        this.#beforeValue(open);
        writer.u8(V8_FORMAT_TAGS.reference);
        return writer.varint(this.#ids[token.ordinal]!);
      default:
        this.#beforeValue(open);
        this.#object(token);
    }
  }

  /** Returns the bytes. The writer must not be used again. */
  finish(): Uint8Array {
    return this.#writer.finish();
  }

  #beforeValue(open: OpenContainer | undefined): void {
    if (this.#isAfterName || open === undefined) {
      this.#isAfterName = false;
      return;
    }
    const { start } = open;
    if (start.kind === "array" && !start.isSparse) return;
    open.count++;
    if (start.kind === "array") writePrimitive(this.#writer, open.index++);
    if (start.kind === "error") this.#writer.u8(ERROR_FIELD_TAGS.cause);
  }

  #object(token: Start | Leaf): void {
    const writer = this.#writer;
    switch (token.kind) {
      case "date":
        writeV8Double(writer, token.timeMs, V8_FORMAT_TAGS.date);
        break;
      case "regexp":
        writer.u8(V8_FORMAT_TAGS.regexp);
        writePrimitive(writer, token.source);
        writer.varint(
          [...token.flags].reduce((bits, f) => bits | 1 << REGEXP_FLAGS_IN_BIT_ORDER.indexOf(f), 0),
        );
        break;
      case "boxed":
        writeBoxed(writer, token.value);
        break;
      case "binary":
        this.#binary(token);
        break;
      default:
        writeContainerStart(writer, token);
        this.#open.push({ start: token, count: 0, index: 0 });
    }
    this.#ids.push(this.#nextId++);
  }

  #binary({ type, bytes }: Leaf & { readonly kind: "binary" }): void {
    const writer = this.#writer;
    const index = VIEW_TYPES_BY_NODEJS_INDEX.indexOf(type);
    writer.u8(type === "Buffer" ? V8_FORMAT_TAGS.host : V8_FORMAT_TAGS.buffer);
    if (type === "Buffer") writer.varint(index);
    writer.bytes(bytes);
    if (type === "Buffer" || type === "ArrayBuffer") return;
    // The buffer of a view has an id of its own.
    this.#nextId++;
    writer.u8(V8_FORMAT_TAGS.view);
    writer.u8(VIEW_TAGS.charCodeAt(index));
    for (const offsetSizeOrFlags of [0, bytes.length, 0]) writer.varint(offsetSizeOrFlags);
  }
}

/** Serializes the tokens of one value in V8's format. */
export function v8OfTokens(tokens: Iterable<Token>): Uint8Array {
  const writer = new V8Writer();
  for (const token of tokens) writer.write(token);
  return writer.finish();
}

function writePrimitive(writer: ByteWriter, value: Primitive): void {
  switch (typeof value) {
    case "string":
      return writeString(writer, value);
    case "number":
      if (!Object.is(value | 0, value)) return writeV8Double(writer, value);
      writer.u8(V8_FORMAT_TAGS.int32);
      return writer.varint(((value << 1) ^ (value >> 31)) >>> 0);
    case "bigint":
      return writeV8BigInt(writer, value);
    case "boolean":
      return writer.u8(value ? V8_FORMAT_TAGS.true : V8_FORMAT_TAGS.false);
    default:
      return writer.u8(value === null ? V8_FORMAT_TAGS.null : V8_FORMAT_TAGS.undefined);
  }
}

function writeString(writer: ByteWriter, text: string): void {
  const isWide = /[\u0100-\uffff]/.test(text);
  writer.u8(isWide ? V8_FORMAT_TAGS.twoByteString : V8_FORMAT_TAGS.oneByteString);
  if (!isWide) return writer.byteString(text);
  const bytes = new Uint8Array(2 * text.length);
  for (let at = 0; at < text.length; at++) {
    const unit = text.charCodeAt(at);
    bytes[2 * at] = unit;
    bytes[2 * at + 1] = unit >> 8;
  }
  writer.bytes(bytes);
}

function writeBoxed(writer: ByteWriter, value: NonNullable<Primitive>): void {
  if (typeof value === "number") return writeV8Double(writer, value, V8_FORMAT_TAGS.boxedNumber);
  if (typeof value === "bigint") return writeV8BigInt(writer, value, V8_FORMAT_TAGS.boxedBigint);
  if (typeof value === "boolean") {
    return writer.u8(value ? V8_FORMAT_TAGS.boxedTrue : V8_FORMAT_TAGS.boxedFalse);
  }
  writer.u8(V8_FORMAT_TAGS.boxedString);
  writeString(writer, value);
}

function writeContainerStart(writer: ByteWriter, start: Start): void {
  if (start.kind === "array") {
    writer.u8(start.isSparse ? V8_FORMAT_TAGS.sparseArray : V8_FORMAT_TAGS.denseArray);
    return writer.varint(start.length);
  }
  writer.u8(V8_FORMAT_TAGS[start.kind]);
  if (start.kind === "host") writer.varint(DENO_HOST_OBJECT_MARKER);
  if (start.kind === "error") writeErrorFields(writer, start);
}

function writeErrorFields(writer: ByteWriter, error: ErrorStart): void {
  for (const [tag, name] of ERROR_CLASS_NAMES_BY_TAG) if (name === error.name) writer.u8(tag);
  for (const field of ["message", "stack"] as const) {
    if (error[field] === undefined) continue;
    writer.u8(ERROR_FIELD_TAGS[field]);
    writeString(writer, error[field]);
  }
}

function writeContainerEnd(writer: ByteWriter, { start, count }: OpenContainer): void {
  if (start.kind === "host") return;
  if (start.kind === "error") return writer.u8(ERROR_FIELD_TAGS.end);
  if (start.kind !== "array") writer.u8(END_TAGS[start.kind]);
  else writer.u8(start.isSparse ? V8_FORMAT_TAGS.sparseArrayEnd : V8_FORMAT_TAGS.denseArrayEnd);
  writer.varint(count);
  if (start.kind === "array") writer.varint(start.length);
}

const END_TAGS = {
  object: V8_FORMAT_TAGS.objectEnd,
  map: V8_FORMAT_TAGS.mapEnd,
  set: V8_FORMAT_TAGS.setEnd,
};
