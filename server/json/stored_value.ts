// Converts the values that clients send into the form in which the store keeps them.

import { Buffer } from "node:buffer";
import { LIMITS, VALUE_DEPTH_MAX } from "@raftkv/core";
import { ByteSlab, freeIfTransient } from "@raftkv/core/codec";
import type { FailureCode } from "@raftkv/core/api";
import type { ValueEncoding } from "@raftkv/core/kv";
import { ExactNumber, RawJson } from "./raw_json.ts";

/** A value in the form in which the store keeps it. */
interface StoredValue {
  readonly value: Uint8Array;
  readonly encoding: ValueEncoding;
}

/** The reason why a value is refused. */
interface ValueRejection {
  /**
   * The failure code. If it is absent, the default code for the field's location in the request
   * applies.
   */
  readonly code?: FailureCode;
  /** The error text that follows the name of the field, such as "is missing". */
  readonly rule: string;
}

/**
 * Converts a client's value into its stored form, or returns why it is refused. A string is stored as
 * its text, or decoded if `isBase64` is set, and bytes are stored as they are. Other JSON is stored
 * as the client wrote it, without the white space between tokens, so a number that a double cannot
 * hold keeps all its digits.
 *
 * @param given The value as `JsonBuilder` has parsed it, or raw bytes; undefined if it is missing.
 */
export function toStoredValueOrRejection(
  given: unknown,
  options: { readonly isBase64: boolean },
): StoredValue | ValueRejection {
  const stored = given === undefined
    ? { rule: "is missing" }
    : given instanceof Uint8Array
    ? { value: given, encoding: "bytes" as const }
    : options.isBase64
    ? bytesOf(given)
    : toStoredTextOrJson(given);
  if ("rule" in stored || stored.value.length <= LIMITS.valueBytesMax) return stored;
  return { code: "value_too_large", rule: "is larger than 1,048,576 bytes" };
}

function bytesOf(given: unknown): StoredValue | ValueRejection {
  try {
    if (typeof given === "string") {
      return { value: Uint8Array.fromBase64(given), encoding: "bytes" };
    }
  } catch {
    // Refused below, like a value that is no string.
  }
  return { rule: "is not base64" };
}

function toStoredTextOrJson(given: unknown): StoredValue | ValueRejection {
  if (typeof given === "string" && given.isWellFormed()) {
    return { value: encodeUtf8InSlab(given), encoding: "text" };
  }
  const value = compactJsonBytes(given, VALUE_DEPTH_MAX);
  return value === null
    ? { rule: `nests deeper than ${VALUE_DEPTH_MAX} levels` }
    : { value, encoding: "json" };
}

/**
 * The bytes of a JSON value without the white space between its tokens; null if it nests deeper than
 * `depthMax`.
 *
 * @param value A scalar, or JSON that was kept as its text.
 */
function compactJsonBytes(value: unknown, depthMax: number): Uint8Array | null {
  if (value instanceof ExactNumber) return encoder.encode(value.source);
  if (!(value instanceof RawJson)) return encoder.encode(JSON.stringify(value));
  if (value.depth > depthMax) return null;
  const bytes = encodeUtf8InSlab(value.source);
  return value.isCompact ? bytes : stripJsonWhitespace(bytes);
}

/** Removes the white space between JSON tokens, in place. */
function stripJsonWhitespace(json: Uint8Array): Uint8Array {
  let to = 0;
  let isString = false;
  for (let from = 0; from < json.length; from++) {
    const byte = json[from]!;
    if (!isString && isSpace(byte)) continue;
    json[to++] = byte;
    if (byte === QUOTE) isString = !isString;
    // An escaped quote does not end the string.
    else if (byte === BACKSLASH) json[to++] = json[++from]!;
  }
  return json.subarray(0, to);
}

function isSpace(byte: number): boolean {
  return byte === SPACE || byte === LINE_FEED || byte === CARRIAGE_RETURN || byte === TAB;
}

/**
 * Encodes a value as UTF-8, in memory for short-lived data: the bytes are needed only until their
 * command has been encoded.
 */
export function encodeUtf8InSlab(text: string): Uint8Array {
  const reserved = valueSlab.reserve(text.length);
  if (encoder.encodeInto(text, reserved).read === text.length) return valueSlab.keep(reserved);
  // The text is not ASCII, so it needs more than one byte per character.
  freeIfTransient(reserved);
  const bytes = valueSlab.keep(valueSlab.reserve(Buffer.byteLength(text)));
  encoder.encodeInto(text, bytes);
  return bytes;
}

const encoder = new TextEncoder();
/** Memory for values until their commands are encoded. */
const valueSlab = new ByteSlab();
const TAB = 0x09;
const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;
const SPACE = 0x20;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
