// Lists the keys and folders directly below a prefix, and skips folders that have only one child.

import { LIMITS } from "@raftkv/core";
import { endOfFolder } from "@raftkv/core/deno-kv";
import { type Key, keyAfter, type KeyRange, type KvRecord, prefixEnd } from "@raftkv/core/kv";
import type { Position } from "./paging.ts";
import type { Scan } from "./scan.ts";

/** A folder at a revision. */
export interface Parent {
  readonly prefix: Key;
  /** The end of the name of a folder; by default a slash, unless it is within a string of Deno KV. */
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

/** Yields the children from a position on, in its direction. It leaps over the keys of each folder. */
export async function* childrenOf(scan: Scan, request: Parent & Position): AsyncGenerator<Child> {
  const { revision } = request;
  const descending = request.before !== undefined;
  for (let bound = request.before ?? request.after;;) {
    const rest = descending ? rangeBefore(bound!, request) : rangeAfter(bound, request);
    const record = rest && await firstOf(scan, { ...rest, revision, descending });
    if (record === null) return;
    const child = childOf(record, request);
    yield child;
    bound = child.key;
  }
}

/** Returns the child that a record is, or is in. */
export function childOf(record: KvRecord, parent: Parent): Child {
  const folder = folderOf(record.key, parent);
  return folder === null ? { key: record.key, record } : { key: folder, record: null };
}

/** Returns the folder directly below the prefix that a key is in; null if the key is there itself. */
export function folderOf(key: Key, { prefix, delimiter }: Parent): Key | null {
  const at = delimiter === undefined
    ? endOfFolder(key, prefix.length)
    : key.indexOf(delimiter, prefix.length);
  return at < 0 ? null : key.slice(0, at + (delimiter?.length ?? 0)) as Key;
}

/** Returns the deepest folder that has all keys of a folder, and the key if it is the only one. */
export async function innermostOf(
  scan: Scan,
  parent: Parent,
): Promise<{ readonly prefix: Key; readonly only: KvRecord | null }> {
  const all = { ...rangeBelow(parent.prefix), revision: parent.revision };
  const first = await firstOf(scan, { ...all, descending: false });
  const last = await firstOf(scan, { ...all, descending: true });
  let { prefix } = parent;
  if (first === null || last === null) return { prefix, only: null };
  // No request can name a longer prefix.
  const start = first.key.slice(0, LIMITS.keyBytesMax) as Key;
  while (true) {
    const inner = folderOf(start, { ...parent, prefix });
    if (inner === null || !last.key.startsWith(inner)) break;
    prefix = inner;
  }
  return { prefix, only: first.key === last.key ? first : null };
}

/** Returns what stands for a child when folders with one child are skipped. */
export async function collapsed(scan: Scan, child: Child, parent: Parent): Promise<Child> {
  if (child.record !== null) return child;
  const { prefix, only } = await innermostOf(scan, { ...parent, prefix: child.key });
  return { key: only?.key ?? prefix, record: only };
}

/** Returns the range of the keys with a prefix. */
export function rangeBelow(prefix: Key): KeyRange {
  return { start: prefix, end: prefixEnd(prefix) };
}

/** Returns the keys behind `after`, and behind the folder that `after` is in. */
function rangeAfter(after: Key | undefined, parent: Parent): KeyRange | null {
  const all = rangeBelow(parent.prefix);
  if (after === undefined || after < parent.prefix) return all;
  const folder = folderOf(after, parent);
  const start = folder === null ? keyAfter(after) : prefixEnd(folder);
  return start === null ? null : { ...all, start };
}

/** Returns the keys before `before`, and before the folder that `before` is in. */
function rangeBefore(before: Key, parent: Parent): KeyRange | null {
  const { prefix } = parent;
  if (before.startsWith(prefix)) return { start: prefix, end: folderOf(before, parent) ?? before };
  return before < prefix ? null : rangeBelow(prefix);
}

async function firstOf(
  scan: Scan,
  range: KeyRange & { readonly revision: number; readonly descending: boolean },
): Promise<KvRecord | null> {
  for await (const [record] of scan.pages({ ...range, keysOnly: true, limit: 1 })) {
    if (record !== undefined) return record;
  }
  return null;
}
