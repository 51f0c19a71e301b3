// The part of Protocol Buffers (proto3) that KV Connect uses: integers, bytes and messages.
//
// It is implemented here, because `core/` and the clients import no package.

import { ByteReader } from "../codec/byte_reader.ts";
import { ByteSlab } from "../codec/byte_slab.ts";
import { toBinaryString } from "../codec/byte_string.ts";
import { ByteWriter, varintBytes } from "../codec/byte_writer.ts";
import { type Steps, workUnitsForBytes } from "../steps.ts";

/** Encodes and decodes one type of message. An absent field stands for its type's zero value. */
export interface MessageCodec<Message> {
  /** Encodes a message. Its integers must not be negative. */
  encode(message: Message): Uint8Array;
  /**
   * Encodes a large message in steps, so that the caller can pause. Before each item of a repeated
   * message field, it yields the work of encoding that item.
   */
  encodeInSteps(message: Message): Steps<Uint8Array>;
  /**
   * Decodes a message, and skips unknown fields. Byte fields of the result are views of `bytes`.
   *
   * @throws {DecodeError} if `bytes` are not a valid message, or it has more than `fieldsMax` fields
   */
  decode(bytes: Uint8Array, fieldsMax?: number): Message;
}

/**
 * The type of a protobuf field. `binary` is a bytes field that is decoded to a binary string, and
 * `packed` is a packed list of integers.
 */
type FieldType = "integer" | "bool" | "bytes" | "binary" | "packed" | MessageCodec<unknown>;

/**
 * Describes a protobuf message: for each field its number, its type and, if it is repeated, the
 * maximum number of items.
 */
type Schema<Message> = {
  readonly [Name in keyof Message]-?: readonly [number: number, type: FieldType, max?: number];
};

/** Creates the codec of a message. */
export function createMessageCodec<Message>(schema: Schema<Message>): MessageCodec<Message> {
  const fields = Object.entries(schema as Schema<FieldValuesByName>)
    .map(([name, [number, type, max = 0]]) => ({ name, number, type, max } as Field));
  return new Codec(fields) as MessageCodec<Message>;
}

interface Field {
  readonly name: string;
  readonly number: number;
  readonly type: Extract<FieldType, string> | Codec;
  /** The maximum number of items of a repeated field; 0 if the field is not repeated. */
  readonly max: number;
}

type FieldValuesByName = Record<string, unknown>;

/** How many more fields may be decoded. A message shares this budget with all messages nested in it. */
interface RemainingFieldCount {
  fields: number;
}

class Codec implements MessageCodec<unknown> {
  readonly #fields: readonly Field[];
  readonly #byNumber: ReadonlyMap<number, Field>;

  constructor(fields: readonly Field[]) {
    this.#fields = fields;
    this.#byNumber = new Map(fields.map((field) => [field.number, field]));
  }

  encode(values: FieldValuesByName): Uint8Array {
    const sizes: number[] = [];
    // Reserves extra space, because the writer demands enough for the longest varint before it
    // writes any.
    const writer = new ByteWriter(
      encodingSlab.reserve(this.#measure(values, sizes) + VARINT_BYTES_MAX),
    );
    this.#write(writer, values, sizes.reverse());
    return encodingSlab.keep(writer.finish());
  }

  *encodeInSteps(values: FieldValuesByName): Steps<Uint8Array> {
    const sizes: number[] = [];
    const writer = new ByteWriter(this.#measure(values, sizes) + VARINT_BYTES_MAX);
    yield* this.#writeInSteps(writer, values, sizes.reverse());
    return writer.peek(0);
  }

  decode(bytes: Uint8Array, fieldsMax: number = DECODED_FIELDS_MAX): FieldValuesByName {
    return this.read(bytes, { fields: fieldsMax });
  }

  /**
   * Decodes a message, which may be nested in another, and subtracts its fields from the budget
   * `left`.
   */
  read(bytes: Uint8Array, left: RemainingFieldCount): FieldValuesByName {
    const reader = new ByteReader(bytes);
    const values: FieldValuesByName = {};
    while (reader.remainingBytes > 0) {
      if (--left.fields < 0) reader.fail(`There are more than ${DECODED_FIELDS_MAX} fields`);
      const tag = readSignedVarint64(reader);
      if (tag < 8) reader.fail("Field has no number");
      const field = this.#byNumber.get(Math.floor(tag / 8));
      const content = readRawFieldValue(reader, tag % 8);
      if (field === undefined) continue;
      const { name, type, max } = field;
      const value = decodeFieldValue(content, type, left) ??
        reader.fail(`Field ${name} has another type`);
      if (type === "packed") values[name] = (values[name] as unknown[] ?? []).concat(value);
      else if (max === 0) values[name] = value;
      else if (((values[name] ??= []) as unknown[]).push(value) > max) {
        reader.fail(`There are more than ${max} ${name}`);
      }
    }
    return values;
  }

  /**
   * Returns the encoded size of a message. Appends the sizes of its nested messages to `sizes`, in
   * the order in which they will be written.
   */
  #measure(values: FieldValuesByName, sizes: number[]): number {
    let sum = 0;
    for (const { name, number, type, max } of this.#fields) {
      const value = values[name];
      if (value === undefined) continue;
      const tagBytes = varintBytes(number * 8);
      if (typeof type === "string") {
        sum += tagBytes + scalarSizeBytes(value, type);
        continue;
      }
      for (const item of (max === 0 ? [value] : value) as FieldValuesByName[]) {
        const place = sizes.push(0) - 1;
        const size = sizes[place] = type.#measure(item, sizes);
        sum += tagBytes + varintBytes(size) + size;
      }
    }
    return sum;
  }

  *#writeInSteps(writer: ByteWriter, values: FieldValuesByName, sizes: number[]): Steps<void> {
    for (const { name, number, type, max } of this.#fields) {
      if (typeof type === "string" || max === 0) {
        this.#write(writer, { [name]: values[name] }, sizes);
        continue;
      }
      for (const item of (values[name] ?? []) as FieldValuesByName[]) {
        yield workUnitsForBytes(sizes.at(-1)!);
        writer.varint(number * 8 + DELIMITED_WIRE_TYPE);
        writer.varint(sizes.pop()!);
        yield* type.#writeInSteps(writer, item, sizes);
      }
    }
  }

  #write(writer: ByteWriter, values: FieldValuesByName, sizes: number[]): void {
    for (const { name, number, type, max } of this.#fields) {
      const value = values[name];
      if (value === undefined) continue;
      if (typeof type === "string") {
        writer.varint(
          number * 8 +
            (type === "integer" || type === "bool" ? VARINT_WIRE_TYPE : DELIMITED_WIRE_TYPE),
        );
        writeScalar(writer, value, type);
        continue;
      }
      for (const item of (max === 0 ? [value] : value) as FieldValuesByName[]) {
        writer.varint(number * 8 + DELIMITED_WIRE_TYPE);
        writer.varint(sizes.pop()!);
        type.#write(writer, item, sizes);
      }
    }
  }
}

function scalarSizeBytes(value: unknown, type: FieldType): number {
  if (type === "integer" || type === "bool") return varintBytes(Number(value));
  const size = type === "packed" ? packedSizeBytes(value as number[]) : (value as string).length;
  return varintBytes(size) + size;
}

function writeScalar(writer: ByteWriter, value: unknown, type: FieldType): void {
  if (type === "bytes") return writer.bytes(value as Uint8Array);
  if (type === "binary") return writer.byteString(value as string);
  if (type !== "packed") return writer.varint(Number(value));
  writer.varint(packedSizeBytes(value as number[]));
  for (const item of value as number[]) writer.varint(item);
}

/** Reads the content of a field; null for the wire types that no known field has. */
function readRawFieldValue(reader: ByteReader, wireType: number): number | Uint8Array | null {
  if (wireType === VARINT_WIRE_TYPE) return readSignedVarint64(reader);
  if (wireType === DELIMITED_WIRE_TYPE) {
    const size = readSignedVarint64(reader);
    return size < 0 ? reader.fail("Length is negative") : reader.raw(size);
  }
  reader.raw(FIXED_BYTES_BY_WIRE_TYPE[wireType] ?? reader.fail("Wire type is unknown"));
  return null;
}

/** Returns the value of a field, or null if its content does not fit its type. */
function decodeFieldValue(
  content: number | Uint8Array | null,
  type: Field["type"],
  left: RemainingFieldCount,
): unknown {
  if (typeof content === "number") {
    return type === "bool"
      ? content !== 0
      : type === "integer" || type === "packed"
      ? content
      : null;
  }
  if (content === null || type === "integer" || type === "bool") return null;
  if (type === "bytes") return content;
  if (type === "binary") return toBinaryString(content);
  if (type !== "packed") return type.read(content, left);
  const items: number[] = [];
  for (const reader = new ByteReader(content); reader.remainingBytes > 0;) {
    items.push(readSignedVarint64(reader));
  }
  return items;
}

/** Reads a signed 64-bit integer. Beyond 2^53 it is rounded. */
function readSignedVarint64(reader: ByteReader): number {
  let value = 0;
  let complement = 0;
  for (let size = 1, scale = 1; size < VARINT_BYTES_MAX; size++, scale *= 128) {
    const byte = reader.u8();
    value += (byte & 0x7f) * scale;
    if (byte < 0x80) return value;
    complement += (~byte & 0x7f) * scale;
  }
  const sign = reader.u8();
  if (sign > 1) reader.fail("Integer over 64 bits");
  return sign === 1 ? -complement - 1 : value;
}

function packedSizeBytes(items: readonly number[]): number {
  return items.reduce((sum, item) => sum + varintBytes(item), 0);
}

/**
 * The usual maximum of fields in a message, with all nested ones. It bounds the work for unknown and
 * repeated fields. The largest write has 10,400 fields.
 */
const DECODED_FIELDS_MAX = 16_384;
const VARINT_WIRE_TYPE = 0;
const DELIMITED_WIRE_TYPE = 2;
const FIXED_BYTES_BY_WIRE_TYPE: Readonly<Record<number, number>> = { 1: 8, 5: 4 };
const VARINT_BYTES_MAX = 10;
const encodingSlab = new ByteSlab();
