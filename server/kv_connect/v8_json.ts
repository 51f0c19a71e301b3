/**
 * Converts between JSON and the part of V8's serialization format that JSON holds exactly. The runtime's
 * own serializer writes a version that Node 20 cannot read.
 *
 * @module
 */

import { Buffer } from "node:buffer";
import { LIMITS } from "@raftkv/core";
import { ByteReader, ByteSlab, ByteWriter, DecodeError, toBinaryString } from "@raftkv/core/codec";
import { readV8Number, V8_HEADER, writeV8Double } from "@raftkv/core/kv";
import { VALUE_DEPTH_MAX } from "../json/stored_value.ts";
import { type Container, parseTree } from "./json_tree.ts";
import { STEP_BYTES, type Steps } from "./pace.ts";

/** A value as text. A well-formed string stands for itself, and any other value is JSON. */
export interface Readable {
  readonly encoding: "text" | "json";
  readonly text: string;
}

/**
 * Returns a serialized value as text. Returns null if JSON would lose something of it, such as a date,
 * `undefined` or an object that occurs twice, if the JSON outgrows a value, or if the format is unknown.
 */
export function* readableOfV8(bytes: Uint8Array): Steps<Readable | null> {
  const reader = new ByteReader(bytes);
  try {
    if (!reader.skip(0xff) || !VERSIONS.includes(reader.varint())) return null;
    const tag = readTag(reader);
    const scalar = readScalar(reader, tag);
    const isText = typeof scalar === "string" && scalar.isWellFormed();
    const text = isText ? scalar : yield* new JsonOfV8(reader).read(tag, scalar);
    if (text === null || reader.remainingBytes > 0) return null;
    return { encoding: isText ? "text" : "json", text };
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}

/** Serializes a value that `JSON.parse` has returned. `sizeBytes` is that of its JSON. */
export function v8OfJson(value: unknown, sizeBytes: number): Uint8Array {
  const writer = new ByteWriter(slab.reserve(2 * sizeBytes + 32));
  writer.raw(V8_HEADER);
  writeValue(writer, value);
  return slab.keep(writer.finish());
}

/** Serializes the value of a large JSON text in steps. */
export function* v8OfLargeJson(json: string): Steps<Uint8Array> {
  const tree = yield* parseTree(json);
  if (!isContainer(tree)) return v8OfJson(tree, json.length);
  const writer = new ByteWriter(json.length);
  let steppedBytes = 0;
  function* write(container: Container): Steps<void> {
    const isArray = Array.isArray(container);
    const size = isArray ? container.length : container.size;
    writer.u8(isArray ? TAG.denseArray : TAG.object);
    if (isArray) writer.varint(size);
    for (const [key, value] of container.entries()) {
      if (typeof key === "string") writeString(writer, key);
      if (isContainer(value)) yield* write(value);
      else writeValue(writer, value);
      if (writer.sizeBytes - steppedBytes < STEP_BYTES) continue;
      steppedBytes = writer.sizeBytes;
      yield STEP_BYTES;
    }
    writer.u8(isArray ? TAG.denseArrayEnd : TAG.objectEnd);
    if (isArray) writer.varint(0);
    writer.varint(size);
  }
  writer.raw(V8_HEADER);
  yield* write(tree);
  return writer.finish();
}

function isContainer(value: unknown): value is Container {
  return typeof value === "object" && value !== null;
}

/** Writes the JSON of one serialized value. Its depth does not add to the cost of a part. */
class JsonOfV8 {
  readonly #reader: ByteReader;
  /** The JSON of the earlier steps, and the parts of this one. */
  #json = "";
  readonly #parts: string[] = [];
  /** The number of remaining bytes at which this step ends. */
  #stepEndBytes: number;

  constructor(reader: ByteReader) {
    this.#reader = reader;
    this.#stepEndBytes = reader.remainingBytes - STEP_BYTES;
  }

  /** Returns the JSON of the value that began with this tag, and is this scalar if any. */
  *read(tag: number, scalar: Scalar): Steps<string | null> {
    const isWhole = this.#maybeAdd(scalar) || (yield* this.#inSteps(tag, scalar, 1));
    return isWhole ? this.#json + this.#parts.join("") : null;
  }

  /** Adds a scalar unless it is a long string. Returns whether it did. */
  #maybeAdd(scalar: Scalar): boolean {
    const isString = typeof scalar === "string";
    if (scalar === undefined || (isString && scalar.length > STEP_BYTES)) return false;
    this.#parts.push(isString ? JSON.stringify(scalar) : `${scalar}`);
    return true;
  }

  #inSteps(tag: number, scalar: Scalar, depth: number): Steps<boolean> {
    return typeof scalar === "string" ? this.#longString(scalar) : this.#container(tag, depth);
  }

  /** Adds a string, which escapes may make six times as long. Returns whether it fits. */
  *#longString(text: string): Steps<boolean> {
    this.#parts.push('"');
    for (let start = 0, end = 0; start < text.length; start = end) {
      yield STEP_BYTES;
      end += STEP_BYTES;
      // Each half of a surrogate pair would be escaped.
      if ((text.codePointAt(end - 1) ?? 0) > 0xffff) end++;
      this.#parts.push(JSON.stringify(text.slice(start, end)).slice(1, -1));
      if (!this.#endStep()) return false;
    }
    this.#parts.push('"');
    return true;
  }

  /**
   * Reads an object, or an array without holes and properties. Returns whether it is one. V8 writes an
   * array that has had holes with its indexes.
   */
  *#container(tag: number, depth: number): Steps<boolean> {
    const reader = this.#reader;
    const parts = this.#parts;
    const isObject = tag === TAG.object;
    const isSparse = tag === TAG.sparseArray;
    if (depth > VALUE_DEPTH_MAX || !(isObject || isSparse || tag === TAG.denseArray)) return false;
    const length = isObject ? 0 : reader.varint();
    parts.push(isObject ? "{" : "[");
    let count = 0;
    for (; isObject ? !reader.skip(TAG.objectEnd) : count < length; count++) {
      if (count > 0) parts.push(",");
      if (isSparse && readV8Number(reader, reader.u8()) !== count) return false;
      if (isObject) {
        const key = readScalar(reader, readTag(reader));
        if (key === undefined) return false;
        if (!this.#maybeAdd(`${key}`) && !(yield* this.#longString(`${key}`))) return false;
        parts.push(":");
      }
      const itemTag = readTag(reader);
      const item = readScalar(reader, itemTag);
      if (!this.#maybeAdd(item) && !(yield* this.#inSteps(itemTag, item, depth + 1))) return false;
      if (reader.remainingBytes > this.#stepEndBytes) continue;
      if (!this.#endStep()) return false;
      yield STEP_BYTES;
    }
    parts.push(isObject ? "}" : "]");
    if (isObject) return reader.varint() === count;
    return reader.skip(isSparse ? TAG.sparseArrayEnd : TAG.denseArrayEnd) &&
      reader.varint() === (isSparse ? length : 0) && reader.varint() === length;
  }

  /** Returns whether the JSON may still fit in a value. */
  #endStep(): boolean {
    this.#json += this.#parts.splice(0).join("");
    this.#stepEndBytes = this.#reader.remainingBytes - STEP_BYTES;
    return this.#json.length <= LIMITS.valueBytesMax;
  }
}

function readTag(reader: ByteReader): number {
  reader.skip(TAG.padding);
  return reader.u8();
}

/** Undefined stands for a container, and for all that JSON lacks. */
type Scalar = string | number | boolean | null | undefined;

function readScalar(reader: ByteReader, tag: number): Scalar {
  switch (tag) {
    case TAG.null:
      return null;
    case TAG.true:
    case TAG.false:
      return tag === TAG.true;
    case TAG.oneByteString:
      return toBinaryString(reader.bytes());
    case TAG.twoByteString:
      return Buffer.from(reader.bytes()).toString("utf16le");
    default: {
      const number = readV8Number(reader, tag);
      return Number.isFinite(number) && !Object.is(number, -0) ? number : undefined;
    }
  }
}

function writeValue(writer: ByteWriter, value: unknown): void {
  if (typeof value === "string") return writeString(writer, value);
  if (typeof value === "boolean") return writer.u8(value ? TAG.true : TAG.false);
  if (value === null) return writer.u8(TAG.null);
  if (typeof value === "number") {
    if (!Object.is(value | 0, value)) return writeV8Double(writer, value);
    writer.u8(TAG.int32);
    writer.varint(((value << 1) ^ (value >> 31)) >>> 0);
  } else if (Array.isArray(value)) {
    writer.u8(TAG.denseArray);
    writer.list(value, (item) => writeValue(writer, item));
    writer.u8(TAG.denseArrayEnd);
    writer.varint(0);
    writer.varint(value.length);
  } else {
    const keys = Object.keys(value as object);
    writer.u8(TAG.object);
    for (const key of keys) {
      writeString(writer, key);
      writeValue(writer, (value as Record<string, unknown>)[key]);
    }
    writer.u8(TAG.objectEnd);
    writer.varint(keys.length);
  }
}

function writeString(writer: ByteWriter, text: string): void {
  const isWide = /[\u0100-\uffff]/.test(text);
  writer.u8(isWide ? TAG.twoByteString : TAG.oneByteString);
  if (isWide) writer.bytes(Buffer.from(text, "utf16le"));
  else writer.byteString(text);
}

/** The versions of the format whose tags are known to have these meanings. */
const VERSIONS = [15, 16];
const TAG = {
  padding: 0x00,
  null: 0x30,
  true: 0x54,
  false: 0x46,
  int32: 0x49,
  oneByteString: 0x22,
  twoByteString: 0x63,
  object: 0x6f,
  objectEnd: 0x7b,
  denseArray: 0x41,
  denseArrayEnd: 0x24,
  sparseArray: 0x61,
  sparseArrayEnd: 0x40,
};
const slab = new ByteSlab();
