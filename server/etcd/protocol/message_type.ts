// Converts the declarations in `schema.ts` into the message types that the codecs use, and computes
// the encoded size of a message.

import { Buffer } from "node:buffer";
import { varintBytes } from "@raftkv/core/codec";
import type { PageValues } from "@raftkv/core/kv";
import { PagedList } from "./paged_list.ts";
import { ENUMS, type MessageName, MESSAGES } from "./schema.ts";

/** A message of any type. */
export type Message = Record<string, unknown>;

/** Describes a Protocol Buffers message for the codecs: its fields and their defaults. */
export interface MessageType {
  /** The fields, in the order of their numbers. */
  readonly fields: Field[];
  readonly byNumber: (Field | undefined)[];
  /** The fields by each name that JSON may use for them. */
  readonly byJsonName: Map<string, Field>;
  /** The default values of the fields, which is what an empty input decodes to. */
  readonly defaults: Message;
}

/** A field of a message. */
export interface Field {
  readonly name: string;
  /** The field's name in etcd's `.proto`, which the JSON uses. */
  readonly jsonName: string;
  /** The Protocol Buffers tag that precedes each value: the field's number and wire type. */
  readonly tag: number;
  readonly kind: "int64" | "uint64" | "bool" | "enum" | "bytes" | "string" | "message";
  readonly isList: boolean;
  /** Whether it is a member of the message's `oneof`. Such a field is written even if it is zero. */
  readonly isInOneof: boolean;
  /** The type of its values, if they are messages. */
  readonly type: MessageType | null;
  /** The names of its values in their order, if they are of an enumeration. */
  readonly valueNames: readonly string[];
}

/** The wire types of Protocol Buffers that etcd uses. */
export const WIRE_TYPES = { varint: 0, delimited: 2 } as const;

/** Large messages are encoded and sent in chunks of about this size. */
export const CHUNK_BYTES = 65_536;

const messageTypeCache = new Map<MessageName, MessageType>();

/** Returns the type of a message. */
export function messageTypeNamed(name: MessageName): MessageType {
  const known = messageTypeCache.get(name);
  if (known !== undefined) return known;
  const type: MessageType = { fields: [], byNumber: [], byJsonName: new Map(), defaults: {} };
  // Cached before its fields are resolved, since types are recursive: a transaction contains
  // transactions.
  messageTypeCache.set(name, type);
  for (const [fieldName, declared] of Object.entries<FieldDeclaration>(MESSAGES[name])) {
    const field = parseFieldDeclaration(fieldName, declared);
    type.fields.push(field);
    type.byNumber[declared[0]] = field;
    type.byJsonName.set(field.jsonName, field);
    if (declared[2] === undefined) type.byJsonName.set(fieldName, field);
    if (field.isList) type.defaults[fieldName] = NO_ITEMS;
    else if (!field.isInOneof && field.kind !== "message") {
      type.defaults[fieldName] = DEFAULT_VALUES_BY_FIELD_KIND[field.kind];
    }
  }
  return type;
}

type FieldDeclaration = readonly [number: number, type: string, jsonName?: string];

function parseFieldDeclaration(
  name: string,
  [number, declared, jsonName]: FieldDeclaration,
): Field {
  const base = declared.replace(/\[\]$|\?$/, "");
  const kind = base in MESSAGES ? "message" : base in ENUMS ? "enum" : base as Field["kind"];
  const isDelimited = kind === "message" || kind === "bytes" || kind === "string";
  return {
    name,
    jsonName: jsonName ?? name.replace(/[A-Z]/g, (capital) => `_${capital.toLowerCase()}`),
    tag: number << 3 | (isDelimited ? WIRE_TYPES.delimited : WIRE_TYPES.varint),
    kind,
    isList: declared.endsWith("[]"),
    isInOneof: declared.endsWith("?"),
    type: kind === "message" ? messageTypeNamed(base as MessageName) : null,
    valueNames: kind === "enum" ? Object.keys(ENUMS[base as keyof typeof ENUMS]) : [],
  };
}

/** Whether the value of a field is written. Absent and default ones are left out. */
export function shouldEncodeField(field: Field, value: unknown): boolean {
  if (value === undefined) return false;
  if (field.isList) return value instanceof PagedList || (value as readonly unknown[]).length > 0;
  if (field.isInOneof || field.kind === "message") return true;
  return field.kind === "bytes" ? (value as Uint8Array | string).length > 0 : Boolean(value);
}

/**
 * Lets measuring stop early: above `sizeBytesMax`, the result is only some larger number, not the
 * exact size.
 */
interface MeasuringCutoff {
  readonly sizeBytesMax: number;
}

/**
 * Returns the size of a message in Protocol Buffers. It is exact only up to `limit`, by default
 * `CHUNK_BYTES`, and only if the message has no `PagedList`.
 */
export function encodedSizeUpToCutoff(
  type: MessageType,
  message: Message,
  limit: MeasuringCutoff = DEFAULT_MEASURING_CUTOFF,
): number {
  let sizeBytes = 0;
  for (const field of type.fields) {
    const value = message[field.name];
    if (!shouldEncodeField(field, value)) continue;
    if (!field.isList) sizeBytes += sizeOfValue(field, value, limit);
    else if (value instanceof PagedList) return PAGED_LIST_NOMINAL_BYTES;
    else {
      for (const item of value as readonly unknown[]) {
        if (sizeBytes > limit.sizeBytesMax) break;
        sizeBytes += sizeOfValue(field, item, limit);
      }
    }
  }
  return sizeBytes;
}

/** Returns the size of one value with its tag, as {@linkcode encodedSizeUpToCutoff} does. */
export function sizeOfValue(
  field: Field,
  value: unknown,
  limit: MeasuringCutoff = DEFAULT_MEASURING_CUTOFF,
): number {
  const tagBytes = varintBytes(field.tag);
  switch (field.kind) {
    case "message":
      return tagBytes +
        sizeWithLengthPrefix(encodedSizeUpToCutoff(field.type!, value as Message, limit));
    case "bytes":
      return tagBytes + sizeWithLengthPrefix((value as Uint8Array | string).length);
    case "string":
      return tagBytes + sizeWithLengthPrefix(Buffer.byteLength(value as string));
    case "bool":
      return tagBytes + 1;
    default:
      return tagBytes + encodedIntegerSize(value as number | bigint);
  }
}

/** Returns the values of a field in pages. Only a paged list has more than one. */
export function fieldValuePages(
  field: Field,
  value: unknown,
  { values = "transient" }: { readonly values?: PageValues } = {},
): Iterable<readonly unknown[]> {
  if (value instanceof PagedList) return value.read(values);
  return [field.isList ? value as readonly unknown[] : [value]];
}

/**
 * Returns a 64-bit integer as a number if it is a safe integer, and else as a bigint, as in decoded
 * messages.
 */
export function toNumberIfSafe(value: bigint): number | bigint {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}

function sizeWithLengthPrefix(sizeBytes: number): number {
  return varintBytes(sizeBytes) + sizeBytes;
}

function encodedIntegerSize(value: number | bigint): number {
  if (value < 0) return 10;
  if (typeof value === "number") return varintBytes(value);
  return value >= 2 ** 63 ? 10 : value >= 2 ** 56 ? 9 : Math.min(8, varintBytes(Number(value)));
}

/**
 * The size that `encodedSizeUpToCutoff` reports for a message with a `PagedList`. It only marks the message as
 * large, since only the encoder measures such a list.
 */
const PAGED_LIST_NOMINAL_BYTES = 2 * CHUNK_BYTES;
const DEFAULT_MEASURING_CUTOFF = { sizeBytesMax: CHUNK_BYTES };
const NO_ITEMS = Object.freeze([]);
const DEFAULT_VALUES_BY_FIELD_KIND = {
  int64: 0,
  uint64: 0,
  enum: 0,
  bool: false,
  string: "",
  bytes: new Uint8Array(),
};
