// The keys of Deno KV as people read and type them: `deno/app/["users", 1]` for the store's key
// `deno/app/'users'/21bff0(1)`. All strings here are text, not binary strings.

import { printable } from "../api/printable.ts";
import { decodeUtf8, toUtf8BinaryString } from "../codec/utf8.ts";
import { STORED_KEY_BYTES_MAX } from "../kv/records/record.ts";
import { decodeTuple, encodePart, type KeyPart } from "../kv_connect/tuple.ts";
import { databaseOf, folderOfDatabase, pathOfTuple, tupleOfPath } from "./key_path.ts";
import { parseValueNotation } from "./parse.ts";
import { printFragments } from "./print.ts";
import { END, isPrimitive, type Token } from "./token.ts";

/** A key of a Deno KV database, or a prefix of such keys. */
export interface DenoKey {
  /** The name of the database. */
  readonly database: string;
  /** The parts of the key, such as `["users", 1]`. A prefix may have none. */
  readonly parts: readonly KeyPart[];
}

/** The name of the database that a Deno KV client gets if its URL has no path. */
export const DEFAULT_DATABASE = "default";

/**
 * The warning to show for a key that Deno KV programs cannot see
 * ({@linkcode isHiddenFromPrograms}).
 */
export const HIDDEN_KEY_WARNING: string =
  'Programs of Deno KV cannot see this key. Their keys look like deno/NAME/["users", 1].';

/**
 * Converts a key of the store to the database and key parts that Deno KV programs see. Returns null
 * if they cannot see the key.
 */
export function denoKeyOf(key: string): DenoKey | null {
  const database = databaseOf(key);
  if (database === null || key.length > STORED_KEY_BYTES_MAX || !key.isWellFormed()) return null;
  const tuple = tupleOfPath(toUtf8BinaryString(key.slice(folderOfDatabase(database).length)));
  return tuple === null ? null : { database, parts: decodeTuple(tuple)! };
}

/**
 * Converts a Deno KV key to the key under which the store keeps it. Append a slash to use it as a
 * prefix.
 */
export function storedKeyOf({ database, parts }: DenoKey): string {
  return folderOfDatabase(database) + decodeUtf8(pathOfTuple(parts.map(encodePart).join(""))!);
}

/**
 * Whether a key is under the prefix of a Deno KV database but is not a valid Deno KV key, so that
 * programs do not see it.
 */
export function isHiddenFromPrograms(key: string): boolean {
  return databaseOf(key) !== null && denoKeyOf(key) === null;
}

/** Formats the parts of a Deno KV key as a program would write them: `["users", 1]`. */
export function printParts(parts: readonly KeyPart[]): string {
  const start: Token = { kind: "array", length: parts.length, isSparse: false };
  const tokens = parts.map((part): Token =>
    typeof part === "object" ? { kind: "binary", type: "Uint8Array", bytes: part } : part
  );
  return [...printFragments([start, ...tokens, END])].join("");
}

/**
 * Formats any key of the store as one line that is safe to display. A Deno KV key appears as
 * `deno/app/["users", 1]`.
 */
export function printKey(key: string): string {
  const denoKey = denoKeyOf(key);
  if (denoKey === null) return printable(key);
  return `${folderOfDatabase(denoKey.database)}/${printParts(denoKey.parts)}`;
}

/**
 * Parses `deno/app/["users", 1]`. Returns null for text that does not begin like that.
 *
 * @param database The database to assume for text without a folder, such as `["users", 1]`. Without
 *   it, such text gives null.
 * @throws {SyntaxError} if the text after the folder is not an array of valid key parts
 */
export function parseKey(text: string, database: string | null = null): DenoKey | null {
  const named = databaseOf(text);
  const rest = named === null ? text : text.slice(folderOfDatabase(named).length + 1);
  const name = named ?? database;
  if (name === null || !rest.startsWith("[")) return null;
  return { database: name, parts: parseValueNotation(rest).slice(1, -1).map(tokenToKeyPart) };
}

function tokenToKeyPart(token: Token): KeyPart {
  const part = isPrimitive(token)
    ? token
    : token.kind === "binary" && token.type === "Uint8Array"
    ? token.bytes
    : null;
  if (part === null || part === undefined) {
    throw new SyntaxError("A part of a key is a string, number, bigint, boolean or Uint8Array");
  }
  if (encodePart(part) === null) throw new SyntaxError("A bigint in a key has at most 255 bytes");
  return part;
}
