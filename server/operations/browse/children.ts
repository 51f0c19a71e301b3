// Lists the keys and folders directly below a prefix, and can skip folders that have only one child.

import { LIMITS } from "@raftkv/core";
import { endOfFolder } from "@raftkv/core/deno-kv";
import { type Key, keyAfter, type KeyRange, type KvRecord, prefixEnd } from "@raftkv/core/kv";
import type { PageBounds } from "./paging.ts";
import type { Scan } from "./scan.ts";

/** A folder whose children are listed: a key prefix at a revision. */
export interface ParentFolder {
  readonly prefix: Key;
  /**
   * The separator that ends a folder's name. By default it is a slash, except inside a string part
   * of a Deno KV key.
   */
  readonly delimiter?: Key | undefined;
  readonly revision: number;
}

/** A key or a folder. */
export interface Child {
  /** The key, or the prefix of the folder. */
  readonly key: Key;
  /** The record of the key, perhaps without its value; null for a folder. */
  readonly record: KvRecord | null;
}

/**
 * Yields the keys and subfolders directly in a folder, forwards from `after` or backwards from
 * `before`. It skips the keys inside each subfolder.
 */
export async function* childrenOf(
  scan: Scan,
  request: ParentFolder & PageBounds,
): AsyncGenerator<Child> {
  const { revision } = request;
  const descending = request.before !== undefined;
  for (let bound = request.before ?? request.after;;) {
    const rest = descending ? rangeBeforeChild(bound!, request) : rangeAfterChild(bound, request);
    const record = rest && await firstRecordInRange(scan, { ...rest, revision, descending });
    if (record === null) return;
    const child = childContaining(record, request);
    yield child;
    bound = child.key;
  }
}

/**
 * Returns the child of `parent` that a record belongs to: the key itself, or the subfolder that
 * contains it.
 */
export function childContaining(record: KvRecord, parent: ParentFolder): Child {
  const folder = subfolderContaining(record.key, parent);
  return folder === null ? { key: record.key, record } : { key: folder, record: null };
}

/**
 * Returns the prefix of the direct subfolder that contains a key; null if the key is directly in
 * the parent.
 */
export function subfolderContaining(key: Key, { prefix, delimiter }: ParentFolder): Key | null {
  const at = delimiter === undefined
    ? endOfFolder(key, prefix.length)
    : key.indexOf(delimiter, prefix.length);
  return at < 0 ? null : key.slice(0, at + (delimiter?.length ?? 0)) as Key;
}

/**
 * Returns the deepest folder that still contains all keys of `parent`. If there is just one key,
 * `only` is its record.
 */
export async function deepestFolderWithAllKeys(
  scan: Scan,
  parent: ParentFolder,
): Promise<{ readonly prefix: Key; readonly only: KvRecord | null }> {
  const all = { ...rangeOfPrefix(parent.prefix), revision: parent.revision };
  const first = await firstRecordInRange(scan, { ...all, descending: false });
  const last = await firstRecordInRange(scan, { ...all, descending: true });
  let { prefix } = parent;
  if (first === null || last === null) return { prefix, only: null };
  // No request can name a longer prefix.
  const start = first.key.slice(0, LIMITS.keyBytesMax) as Key;
  while (true) {
    const inner = subfolderContaining(start, { ...parent, prefix });
    if (inner === null || !last.key.startsWith(inner)) break;
    prefix = inner;
  }
  return { prefix, only: first.key === last.key ? first : null };
}

/**
 * Collapses a chain of folders that have one child each. Returns the deepest folder of the chain,
 * or its only key.
 */
export async function collapseSingleChildFolders(
  scan: Scan,
  child: Child,
  parent: ParentFolder,
): Promise<Child> {
  if (child.record !== null) return child;
  const { prefix, only } = await deepestFolderWithAllKeys(scan, { ...parent, prefix: child.key });
  return { key: only?.key ?? prefix, record: only };
}

/** Returns the range of the keys with a prefix. */
export function rangeOfPrefix(prefix: Key): KeyRange {
  return { start: prefix, end: prefixEnd(prefix) };
}

/**
 * Returns the range of the parent's keys after `after`, and after the subfolder that contains `after`.
 */
function rangeAfterChild(after: Key | undefined, parent: ParentFolder): KeyRange | null {
  const all = rangeOfPrefix(parent.prefix);
  if (after === undefined || after < parent.prefix) return all;
  const folder = subfolderContaining(after, parent);
  const start = folder === null ? keyAfter(after) : prefixEnd(folder);
  return start === null ? null : { ...all, start };
}

/**
 * Returns the range of the parent's keys before `before`, and before the subfolder that contains
 * `before`.
 */
function rangeBeforeChild(before: Key, parent: ParentFolder): KeyRange | null {
  const { prefix } = parent;
  if (before.startsWith(prefix)) {
    return { start: prefix, end: subfolderContaining(before, parent) ?? before };
  }
  return before < prefix ? null : rangeOfPrefix(prefix);
}

async function firstRecordInRange(
  scan: Scan,
  range: KeyRange & { readonly revision: number; readonly descending: boolean },
): Promise<KvRecord | null> {
  for await (const [record] of scan.pages({ ...range, keysOnly: true, limit: 1 })) {
    if (record !== undefined) return record;
  }
  return null;
}
