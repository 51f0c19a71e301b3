// Converts keys and prefixes to display text, and typed text back to keys.

import { printable, printableJson } from "@raftkv/core/api/printable";
import {
  databaseOf,
  DEFAULT_DATABASE,
  denoKeyOf,
  endOfFolder,
  parseKey,
  printKey,
  printParts,
  storedKeyOf,
} from "@raftkv/core/deno-kv";
import { truncateWithEllipsis } from "../format.ts";

/**
 * Maximum length of a displayed name. Keys written through other protocols can be far longer than a
 * screen.
 */
const NAME_LENGTH_MAX = 300;

/** Returns the display text of a full key, in Deno KV notation if it is a Deno KV key. */
export function nameOfKey(key: string): string {
  return truncateWithEllipsis(
    denoKeyOf(key) === null ? escapeInvisible(key) : printKey(key),
    NAME_LENGTH_MAX,
  );
}

/**
 * Returns the display text of a full prefix, such as `deno/app/["users", …]` for a prefix of Deno KV.
 */
export function nameOfPrefix(prefix: string): string {
  const isOfDeno = prefix.endsWith("/") && denoKeyOf(prefix.slice(0, -1)) !== null;
  const name = isOfDeno
    ? `${printKey(prefix.slice(0, -1)).slice(0, -1)}, …]`
    : escapeInvisible(prefix);
  return truncateWithEllipsis(name, NAME_LENGTH_MAX);
}

/**
 * Returns the display text of a key or subfolder in the listing of `prefix`, without the parent
 * folder. Deno KV keys keep all their parts.
 */
export function displayNameInFolder(
  prefix: string,
  key: string,
  { isFolder = false, delimiter }: {
    readonly isFolder?: boolean;
    readonly delimiter?: string | undefined;
  } = {},
): string {
  const database = databaseOf(prefix);
  if (denoKeyOf(isFolder ? key.slice(0, -1) : key) === null || (isFolder && !key.endsWith("/"))) {
    const parent = Math.max(folderOf(prefix).length, folderOf(prefix, delimiter).length);
    return truncateWithEllipsis(escapeInvisible(key.slice(parent) || key), NAME_LENGTH_MAX);
  }
  const name = isFolder ? nameOfPrefix(key) : nameOfKey(key);
  return database === null ? name : name.slice(name.indexOf("["));
}

/**
 * Splits a prefix into breadcrumbs: one for each folder in it, and one for any text after the last
 * folder.
 */
export function crumbsOf(
  prefix: string,
  delimiter?: string,
): { readonly prefix: string; readonly name: string }[] {
  const crumbs = [];
  for (let start = 0, end; start < prefix.length; start = end) {
    // A person may choose another delimiter within a folder that ends in a slash.
    const ends = [endOfFolder(prefix, start), delimiter ? prefix.indexOf(delimiter, start) + 1 : 0];
    end = Math.min(prefix.length, ...ends.filter((at) => at > 0));
    const parts = end !== ends[0] ? undefined : denoKeyOf(prefix.slice(0, end - 1))?.parts;
    const name = parts
      ? printParts(parts.slice(-1)).slice(1, -1)
      : escapeInvisible(prefix.slice(start, end));
    crumbs.push({
      prefix: prefix.slice(0, end),
      name: truncateWithEllipsis(name, NAME_LENGTH_MAX),
    });
  }
  return crumbs;
}

/** Returns the folder that holds a key. */
export function folderOf(key: string, delimiter?: string): string {
  if (delimiter !== undefined) return key.slice(0, key.lastIndexOf(delimiter) + 1);
  let end = 0;
  for (let next; (next = endOfFolder(key, end)) > 0;) end = next;
  return key.slice(0, end);
}

/** Returns the text with which the name field is prefilled for a new key in the folder `prefix`. */
export function prefilledNewKeyText(prefix: string): string {
  if (databaseOf(prefix) === null || !prefix.endsWith("/")) return prefix;
  const key = prefix.slice(0, -1);
  if (databaseOf(key) === null) return `${prefix}[""]`;
  return denoKeyOf(key) === null ? prefix : `${printKey(key).slice(0, -1)}, ""]`;
}

/**
 * Converts typed text to the stored key. Without a database, `["users", 1]` is a key of the open Deno
 * KV folder, or else of the default database. Outside such a folder, other text that begins with a
 * bracket is a plain key.
 *
 * @throws {SyntaxError} if the text starts like a key of a Deno KV folder, but is not a valid one
 */
function keyOfText(text: string, folder = ""): string {
  const key = parseKey(text, databaseOf(folder));
  if (key?.parts.length === 0) throw new SyntaxError("A Deno KV key needs at least one part");
  if (key !== null) return storedKeyOf(key);
  return text.startsWith("[") && tryKeyOfText(text, `deno/${DEFAULT_DATABASE}/`) || text;
}

/**
 * Like `keyOfText`, for a key that is about to be created.
 *
 * @throws {SyntaxError} also if the text names only a folder
 */
export function newKeyOfText(
  text: string,
  { folder, delimiter = "/" }: { readonly folder: string; readonly delimiter?: string | undefined },
): string {
  const isUnfilledDenoKey = text !== folder && text === prefilledNewKeyText(folder);
  if (isUnfilledDenoKey || text.endsWith("/") || text.endsWith(delimiter)) {
    throw new SyntaxError("Nothing was written: Add a name for the key after its folder");
  }
  return keyOfText(text, folder);
}

/** Like `keyOfText`, but returns null if the text is malformed. */
export function tryKeyOfText(text: string, folder: string): string | null {
  try {
    return keyOfText(text, folder);
  } catch {
    return null;
  }
}

/**
 * Converts typed text to the stored prefix. Text that is not in Deno KV notation is returned
 * unchanged.
 *
 * @param database The database of text that names none, such as `["users"]`.
 */
export function prefixOfText(text: string, database: string | null = null): string {
  try {
    const key = parseKey(text.replace(/, …]$/, "]"), database);
    return key === null ? text : `${storedKeyOf(key)}/`;
  } catch {
    return text;
  }
}

/**
 * Matches leading, trailing and repeated spaces, and characters that are invisible or look like a
 * space.
 */
const INVISIBLE_CHARACTERS = /^ | $| (?= )|[^\S ]|[\u00ad\u200b\u2060]/g;

/**
 * Returns a name for display. If it has invisible characters, which would make it look like another
 * name, it becomes a JSON string with escapes.
 */
function escapeInvisible(name: string): string {
  if (name.search(INVISIBLE_CHARACTERS) < 0) return printable(name);
  const escape = (unseen: string) => `\\u${unseen.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return printableJson(name).replace(INVISIBLE_CHARACTERS, escape);
}
