// A database of Deno KV as a folder of the store. Its keys are paths there, in the order that Deno
// gives them. Tuples and paths are binary strings.
//
// ```text
// ["users", "alice"]        deno/app/'users'/'alice'
// "a b"                     'a(20)b'        characters up to "(" in hex
// Uint8Array.of(1, 255)     $01ff
// 5n, 42                    1505(5n), 21c045(42)        Deno's bytes in hex, then the number
// false, true               false, true
// ```
//
// A keyspace of its own would need its own history, roles, exports and pages. The price of sharing
// one is a translation, which slows lists. Programs do not see keys of another form in their
// folder, except through `count` and `deletePrefix`. A path may exceed the native API's limit on
// keys; only Deno KV can then address it individually.

import { isDatabaseName } from "../api/database_name.ts";
import { fromHex, toHex } from "../bytes.ts";
import { decodeUtf8 } from "../codec/utf8.ts";
import {
  contentOf,
  decodePart,
  delimitedPart,
  DOUBLE_PART_BYTES,
  PART_TAG,
  splitTuple,
} from "../kv_connect/tuple.ts";

/** Returns the folder of a database, without its last slash. */
export function folderOfDatabase(name: string): string {
  return ROOT + name;
}

/** Returns the name of the database whose folder holds a key, or null. */
export function databaseOf(key: string): string | null {
  if (!key.startsWith(ROOT)) return null;
  const end = key.indexOf("/", ROOT.length);
  const name = end < 0 ? "" : key.slice(ROOT.length, end);
  return isDatabaseName(name) ? name : null;
}

/**
 * Returns the position after the first slash from `start` on that ends a folder, or -1. A slash
 * within a string of a database's key ends none.
 */
export function endOfFolder(key: string, start: number): number {
  if (databaseOf(key) === null) return key.indexOf("/", start) + 1 || -1;
  let isQuoted = false;
  for (let at = 0; at < key.length; at++) {
    if (key[at] === "'") isQuoted = !isQuoted;
    else if (key[at] === "/" && !isQuoted && at >= start) return at + 1;
  }
  return -1;
}

/** Returns each part of a tuple after a slash, or null if the bytes are no tuple. */
export function pathOfTuple(tuple: string): string | null {
  const parts = splitTuple(tuple)?.map(textOfPart);
  return parts === undefined || parts.includes(null) ? null : ["", ...parts].join("/");
}

/** Returns the tuple of a path with at least one part, or null if the path has another form. */
export function tupleOfPath(path: string): string | null {
  if (PLAIN_STRINGS.test(path)) return `\x02${path.slice(2, -1).replaceAll("'/'", "\0\x02")}\0`;
  return commonTupleOf(path) ?? anyTupleOf(path);
}

/** Translates a valid path of plain strings and numbers. Returns null for all others. */
function commonTupleOf(path: string): string | null {
  let tuple = "";
  COMMON_PART.lastIndex = 0;
  do {
    const [text, string, hex = "", number] = COMMON_PART.exec(path) ?? [];
    if (text === undefined) return null;
    const part = string === undefined
      ? fromHex(hex).padEnd(DOUBLE_PART_BYTES, "\0")
      : `\x02${string}\0`;
    if (string === undefined && `${decodePart(part)}` !== number) return null;
    tuple += part;
  } while (COMMON_PART.lastIndex < path.length);
  return tuple;
}

/** Translates any path, and validates it by translating the result back. */
function anyTupleOf(path: string): string | null {
  let tuple = "";
  for (const [, string, bytes, number, flag] of path.matchAll(PART)) {
    if (string !== undefined) {
      const content = string.replace(/\(([0-2][\da-f])\)/g, (_, hex) => fromHex(hex));
      tuple += delimitedPart(PART_TAG.string, content);
    } else if (bytes !== undefined) tuple += delimitedPart(PART_TAG.bytes, fromHex(bytes));
    else if (number !== undefined) {
      tuple += fromHex(number).padEnd(number.startsWith("21") ? DOUBLE_PART_BYTES : 0, "\0");
    } else tuple += String.fromCharCode(flag === "true" ? PART_TAG.true : PART_TAG.false);
  }
  return tuple !== "" && pathOfTuple(tuple) === path ? tuple : null;
}

function textOfPart(part: string): string | null {
  const tag = part.charCodeAt(0);
  if (tag === PART_TAG.bytes) return `$${toHex(contentOf(part))}`;
  if (tag === PART_TAG.string) {
    const content = contentOf(part);
    if (PLAIN.test(content)) return `'${content}'`;
    if (decodeUtf8(content) === null) return null;
    return `'${content.replace(/[^)-\xff]/g, (character) => `(${toHex(character)})`)}'`;
  }
  const value = decodePart(part);
  if (typeof value === "boolean") return `${value}`;
  if (typeof value === "bigint") return `${toHex(part)}(${value}n)`;
  return `${toHex(part).replace(/(?:00){1,8}$/, "")}(${value})`;
}

const ROOT = "deno/";
const PLAIN = /^[)-~]*$/;
const PLAIN_STRINGS = /^(?:\/'[)-.0-~]*')+$/;
/** A string without escapes, or a number whose bytes have no trailing zero. */
const COMMON_PART = /\/(?:'([)-~]*)'|(21(?:[\da-f]{2}){1,8})(?<!00)\(([^)]*)\))/y;
const PART = /\/(?:'([^']*)'|\$((?:[\da-f]{2})*)|((?:[\da-f]{2})+)\([^)]*\)|(true|false))/gy;
