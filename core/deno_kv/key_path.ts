// Maps a Deno KV database to a folder (a key prefix) of the store. Each key, a tuple of parts,
// becomes a path in that folder, and paths sort in the order that Deno gives the keys. Tuples and
// paths are binary strings.
//
// ```text
// ["users", "alice"]        deno/app/'users'/'alice'
// "a b"                     'a(20)b'        characters up to "(" in hex
// Uint8Array.of(1, 255)     $01ff
// 5n, 42                    1505(5n), 21c045(42)        Deno's bytes in hex, then the number
// false, true               false, true
// ```
//
// A separate keyspace would need its own history, roles, exports and pages. The price of sharing
// one is that keys must be translated, which slows lists. Deno KV programs do not see keys of
// another form in their folder, except through `count` and `deletePrefix`. A path may exceed the
// native API's limit on keys; that API then cannot address it individually.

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

/** Returns the key prefix of a Deno KV database, `deno/NAME`, without a trailing slash. */
export function folderOfDatabase(name: string): string {
  return DENO_KEY_PREFIX + name;
}

/**
 * Returns the name of the Deno KV database for a key of the form `deno/NAME/…`, and null for any
 * other key.
 */
export function databaseOf(key: string): string | null {
  if (!key.startsWith(DENO_KEY_PREFIX)) return null;
  const end = key.indexOf("/", DENO_KEY_PREFIX.length);
  const name = end < 0 ? "" : key.slice(DENO_KEY_PREFIX.length, end);
  return isDatabaseName(name) ? name : null;
}

/**
 * Returns the position after the next slash at or after `start` that separates folders, or -1 if
 * there is none. In a Deno KV key, a slash inside a quoted string part is not a separator.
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

/**
 * Converts a tuple-encoded Deno KV key to its path in the store, such as `/'users'/'alice'`.
 * Returns null if the bytes are not a valid tuple.
 */
export function pathOfTuple(tuple: string): string | null {
  const parts = splitTuple(tuple)?.map(pathSegmentOfTuplePart);
  return parts === undefined || parts.includes(null) ? null : ["", ...parts].join("/");
}

/**
 * The inverse of {@linkcode pathOfTuple}: converts a path of at least one part to a tuple-encoded
 * Deno KV key. Returns null if the path has another form.
 */
export function tupleOfPath(path: string): string | null {
  if (STRINGS_ONLY_PATH_PATTERN.test(path)) {
    return `\x02${path.slice(2, -1).replaceAll("'/'", "\0\x02")}\0`;
  }
  return tupleOfSimplePath(path) ?? tupleOfAnyPath(path);
}

/**
 * Fast path of `tupleOfPath` for paths of unescaped strings and numbers. Returns null for all
 * others.
 */
function tupleOfSimplePath(path: string): string | null {
  let tuple = "";
  SIMPLE_PART_PATTERN.lastIndex = 0;
  do {
    const [text, string, hex = "", number] = SIMPLE_PART_PATTERN.exec(path) ?? [];
    if (text === undefined) return null;
    const part = string === undefined
      ? fromHex(hex).padEnd(DOUBLE_PART_BYTES, "\0")
      : `\x02${string}\0`;
    if (string === undefined && `${decodePart(part)}` !== number) return null;
    tuple += part;
  } while (SIMPLE_PART_PATTERN.lastIndex < path.length);
  return tuple;
}

/** General case of `tupleOfPath`. It validates the path by converting the resulting tuple back. */
function tupleOfAnyPath(path: string): string | null {
  let tuple = "";
  for (const [, string, bytes, number, flag] of path.matchAll(PATH_PART_PATTERN)) {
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

function pathSegmentOfTuplePart(part: string): string | null {
  const tag = part.charCodeAt(0);
  if (tag === PART_TAG.bytes) return `$${toHex(contentOf(part))}`;
  if (tag === PART_TAG.string) {
    const content = contentOf(part);
    if (UNESCAPED_STRING_PATTERN.test(content)) return `'${content}'`;
    if (decodeUtf8(content) === null) return null;
    return `'${content.replace(/[^)-\xff]/g, (character) => `(${toHex(character)})`)}'`;
  }
  const value = decodePart(part);
  if (typeof value === "boolean") return `${value}`;
  if (typeof value === "bigint") return `${toHex(part)}(${value}n)`;
  return `${toHex(part).replace(/(?:00){1,8}$/, "")}(${value})`;
}

const DENO_KEY_PREFIX = "deno/";
const UNESCAPED_STRING_PATTERN = /^[)-~]*$/;
const STRINGS_ONLY_PATH_PATTERN = /^(?:\/'[)-.0-~]*')+$/;
/**
 * Matches one path part: a string without escapes, or a number whose hex bytes do not end in a zero
 * byte.
 */
const SIMPLE_PART_PATTERN = /\/(?:'([)-~]*)'|(21(?:[\da-f]{2}){1,8})(?<!00)\(([^)]*)\))/y;
const PATH_PART_PATTERN =
  /\/(?:'([^']*)'|\$((?:[\da-f]{2})*)|((?:[\da-f]{2})+)\([^)]*\)|(true|false))/gy;
