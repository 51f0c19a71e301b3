/**
 * A database of Deno KV as a folder of the store. Its keys are text there, in the order that Deno gives them.
 *
 * ```text
 * ["users", "alice"]        deno/app/'users'/'alice'
 * "a b"                     'a(20)b'        characters up to "(" in hex
 * Uint8Array.of(1, 255)     $01ff
 * 5n, 42                    1505(5n), 21c045(42)        Deno's bytes in hex, then the number
 * false, true               false, true
 * ```
 *
 * Keys on the wire are binary strings in the tuple encoding of FoundationDB.
 *
 * @module
 */

import { fromHex, toHex } from "@raftkv/core/bytes";
import { Buffer, isUtf8 } from "node:buffer";
import { createHash } from "node:crypto";
import { ApiError, isDatabaseName } from "@raftkv/core/api";
import type { Key, KeyRange } from "@raftkv/core/kv";
import { REQUEST_MAX } from "@raftkv/core/kv-connect";

/** Translates between the keys of one database and those of the store. */
export class Database {
  readonly name: string;
  /** A UUID that all nodes of the cluster give it. */
  readonly id: string;
  readonly #folder: string;

  /** @throws {ApiError} if the name is not allowed */
  constructor(name: string, clusterId: string) {
    if (!isDatabaseName(name)) {
      const rule =
        'must have 1 to 64 letters, digits, "_", "." or "-", and not begin with "." or "-"';
      throw new ApiError("invalid_argument", `The name of a database ${rule}.`);
    }
    this.name = name;
    this.#folder = `deno/${name}`;
    // Version 8 of RFC 9562.
    this.id = createHash("sha256").update(`${clusterId}/${name}`).digest("hex")
      .replace(/^(.{8})(.{4})(.{3})(.{3})(.{12}).*/, "$1-$2-8$3-8$4-$5");
  }

  /**
   * Returns the store's key for a key of the database.
   *
   * @throws {ApiError} if it is empty, too long or no tuple
   */
  keyOf(tuple: string): Key {
    if (tuple === "") throw new ApiError("invalid_key", "A key must have at least one part.");
    return this.#wholeKeyOf(tuple) as Key;
  }

  /** Returns the prefix of all keys that continue a key with further parts. */
  prefixOf(tuple: string): Key {
    return `${this.#wholeKeyOf(tuple)}/` as Key;
  }

  /** Returns the store's range for one of the database. A bound is a key, and then 0x00 or 0xff at most. */
  rangeOf(start: string, end: string): KeyRange {
    // No key lies between these two forms. Each keeps the range within the prefix that a role may have.
    return { start: this.#boundOf(start, "/"), end: this.#boundOf(end, "\0") };
  }

  /** Returns the key of the database for a key in its folder, or null if that has another form. */
  tupleOf(key: Key): string | null {
    const text = key.slice(this.#folder.length);
    if (PLAIN_STRINGS.test(text)) return `\x02${text.slice(2, -1).replaceAll("'/'", "\0\x02")}\0`;
    let tuple = "";
    for (const [, string, bytes, number, flag] of text.matchAll(PART)) {
      if (string !== undefined) {
        tuple += delimited(
          STRING,
          string.replace(/\(([0-2][\da-f])\)/g, (_, hex) => fromHex(hex)),
        );
      } else if (bytes !== undefined) tuple += delimited(BYTES, fromHex(bytes));
      else if (number === undefined) tuple += String.fromCharCode(flag === "true" ? TRUE : FALSE);
      else tuple += fromHex(number).padEnd(number.startsWith("21") ? DOUBLE_BYTES : 0, "\0");
    }
    return tuple !== "" && textOf(tuple) === text ? tuple : null;
  }

  #wholeKeyOf(tuple: string): string {
    if (tuple.length > REQUEST_MAX.readKeyBytes) throw tooLong();
    const text = textOf(tuple);
    if (text === null) throw noTuple();
    return this.#folder + text;
  }

  #boundOf(bound: string, justAfter: string): Key {
    if (bound.length > BOUND_BYTES_MAX) throw tooLong();
    if (bound === "") return `${this.#folder}/` as Key;
    const exact = textOf(bound);
    if (exact !== null) return this.#folder + exact as Key;
    const text = textOf(bound.slice(0, -1));
    const last = bound.at(-1);
    if (text === null || (last !== "\0" && last !== "\xff")) throw noTuple();
    return this.#folder + text + (last === "\0" ? justAfter : "0") as Key;
  }
}

/** Returns each part of a tuple after a slash, or null if the bytes are no tuple. */
function textOf(tuple: string): string | null {
  const parts = [""];
  for (let at = 0; at < tuple.length;) {
    const end = endOfPart(tuple, at);
    const part = end <= tuple.length ? partText(tuple.slice(at, end)) : null;
    if (part === null) return null;
    parts.push(part);
    at = end;
  }
  return parts.join("/");
}

/** Returns the position after the part that begins at `at`; NaN if none does. */
function endOfPart(tuple: string, at: number): number {
  const type = tuple.charCodeAt(at);
  if (type === BYTES || type === STRING) {
    let zero = tuple.indexOf("\0", at);
    while (zero >= 0 && tuple[zero + 1] === "\xff") zero = tuple.indexOf("\0", zero + 2);
    return zero < 0 ? NaN : zero + 1;
  }
  if (type === FALSE || type === TRUE) return at + 1;
  if (type === DOUBLE) return at + DOUBLE_BYTES;
  if (type === LONG_POSITIVE) return at + 2 + tuple.charCodeAt(at + 1);
  if (type === LONG_NEGATIVE) return at + 2 + 255 - tuple.charCodeAt(at + 1);
  return type > LONG_NEGATIVE && type < LONG_POSITIVE ? at + 1 + Math.abs(type - ZERO) : NaN;
}

function partText(part: string): string | null {
  const type = part.charCodeAt(0);
  if (type === FALSE || type === TRUE) return `${type === TRUE}`;
  if (type === DOUBLE) return `${toHex(part).replace(/(?:00){1,8}$/, "")}(${doubleOf(part)})`;
  if (type !== BYTES && type !== STRING) return `${toHex(part)}(${bigintOf(part)}n)`;
  const escaped = part.slice(1, -1);
  if (type === STRING && PLAIN.test(escaped)) return `'${escaped}'`;
  const content = escaped.replaceAll("\0\xff", "\0");
  if (type === BYTES) return `$${toHex(content)}`;
  if (NOT_ASCII.test(content) && !isUtf8(Buffer.from(content, "latin1"))) return null;
  return `'${content.replace(/[^)-\xff]/g, (character) => `(${toHex(character)})`)}'`;
}

function doubleOf(part: string): number {
  const isNegative = part.charCodeAt(1) < 0x80;
  for (let at = 0; at < 8; at++) {
    double.setUint8(at, part.charCodeAt(at + 1) ^ (isNegative ? 0xff : at === 0 ? 0x80 : 0));
  }
  return double.getFloat64(0);
}

function bigintOf(part: string): bigint {
  const type = part.charCodeAt(0);
  const digits = toHex(part.slice(type === LONG_NEGATIVE || type === LONG_POSITIVE ? 2 : 1));
  const value = BigInt(`0x0${digits}`);
  return type < ZERO ? value + 1n - (1n << BigInt(4 * digits.length)) : value;
}

function delimited(type: number, content: string): string {
  return `${String.fromCharCode(type)}${content.replaceAll("\0", "\0\xff")}\0`;
}

function tooLong(): ApiError {
  return new ApiError("invalid_key", "A key is larger than 2,048 bytes.");
}

function noTuple(): ApiError {
  return new ApiError("invalid_key", "A key or cursor is not in the encoding of Deno KV.");
}

const [BYTES, STRING, DOUBLE, FALSE, TRUE] = [0x01, 0x02, 0x21, 0x26, 0x27];
const [LONG_NEGATIVE, ZERO, LONG_POSITIVE] = [0x0b, 0x14, 0x1d];
const DOUBLE_BYTES = 9;
/** A cursor may follow a key of full length with a versionstamp. */
const BOUND_BYTES_MAX = REQUEST_MAX.readKeyBytes + 23;
const NOT_ASCII = /[\x80-\xff]/;
const PLAIN = /^[)-~]*$/;
const PLAIN_STRINGS = /^(?:\/'[)-.0-~]*')+$/;
const PART = /\/(?:'([^']*)'|\$((?:[\da-f]{2})*)|((?:[\da-f]{2})+)\([^)]*\)|(true|false))/gy;
const double = new DataView(new ArrayBuffer(8));
