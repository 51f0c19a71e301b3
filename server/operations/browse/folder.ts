/**
 * Lists keys as folders. The tree counts a folder in logarithmic time, and the list leaps over it.
 * A count at an earlier revision costs the changes since or the keys, whichever is less.
 *
 * @module
 */

import { endOfFolder } from "@raftkv/core/deno-kv";
import { type Key, keyAfter, type KeyRange, type KvRecord, prefixEnd } from "@raftkv/core/kv";
import type { Scan } from "./scan.ts";

/** A request for one page of a folder. */
export interface FolderRequest {
  readonly prefix: Key;
  /** The end of the name of a folder; by default a slash, unless it is within a string of Deno KV. */
  readonly delimiter?: Key | undefined;
  readonly revision: number;
  /** The last key or folder of the previous page. */
  readonly after?: Key | undefined;
  /** The most keys and folders together. */
  readonly limit: number;
}

/** One page of a folder. */
export interface FolderPage {
  readonly records: readonly KvRecord[];
  /** The number of keys in each folder of the page, in order. */
  readonly folders: ReadonlyMap<Key, number>;
  /** The number of all keys with the prefix. */
  readonly count: number;
  readonly next: Key | null;
}

/** The number of keys below each of some prefixes. */
type Counts = Map<Key, number>;

/** Reading a change takes about as long as passing this many keys. */
const KEYS_PER_CHANGE = 20;
/** This many changes take no time worth saving. */
const CHANGES_FREE = 16;

/** Reads one page of a folder. */
export async function readFolder(scan: Scan, request: FolderRequest): Promise<FolderPage> {
  const records: KvRecord[] = [];
  const folders: Key[] = [];
  let last: Key | null = null;
  let record = await recordAfter(scan, request);
  while (record !== undefined && records.length + folders.length < request.limit) {
    const folder = folderOf(record.key, request);
    if (folder === null) records.push(record);
    else folders.push(folder);
    last = folder ?? record.key;
    record = await recordAfter(scan, { ...request, after: last });
  }
  const wanted = { ...request, prefixes: [request.prefix, ...folders] };
  const counts = await countByChanges(scan, wanted) ?? await countByKeys(scan, wanted);
  return {
    records,
    folders: new Map(folders.map((folder) => [folder, counts.get(folder)!])),
    count: counts.get(request.prefix)!,
    next: record === undefined ? null : last,
  };
}

type CountRequest = FolderRequest & { readonly prefixes: readonly Key[] };

/** Takes the later changes out of the present counts. Returns null if they are too many. */
async function countByChanges(scan: Scan, request: CountRequest): Promise<Counts | null> {
  const { view } = scan;
  const { prefix, prefixes, revision } = request;
  const counts = new Map(prefixes.map((each) => [each, view.count(rangeBelow(each))]));
  const add = adderOf(counts, request);
  let budget = CHANGES_FREE + counts.get(prefix)! / KEYS_PER_CHANGE;
  const since = { from: revision, to: view.revision };
  for await (const { events } of scan.revisions(rangeBelow(prefix), since)) {
    budget -= events.length;
    if (budget < 0) return null;
    for (const event of events) {
      if (event.kind === "delete") add(event.key, 1);
      else if (event.before === null) add(event.record.key, -1);
    }
  }
  return counts;
}

async function countByKeys(scan: Scan, request: CountRequest): Promise<Counts> {
  const { prefix, prefixes, revision } = request;
  const counts = new Map(prefixes.map((each) => [each, 0]));
  const add = adderOf(counts, request);
  const all = { ...rangeBelow(prefix), revision, keysOnly: true, limit: 1_000 };
  for await (const page of scan.pages(all)) for (const { key } of page) add(key, 1);
  return counts;
}

/** Returns a function that adds to the counts that a key is in. */
function adderOf(counts: Counts, request: FolderRequest): (key: Key, delta: number) => void {
  return (key, delta) => {
    for (const prefix of [request.prefix, folderOf(key, request)]) {
      if (prefix !== null && counts.has(prefix)) counts.set(prefix, counts.get(prefix)! + delta);
    }
  };
}

/** Returns the first record behind `after`, and behind the folder that `after` is in. */
async function recordAfter(scan: Scan, request: FolderRequest): Promise<KvRecord | undefined> {
  const { prefix, after, revision } = request;
  let start: Key | null = prefix;
  if (after !== undefined && after >= prefix) {
    const folder = folderOf(after, request);
    start = folder === null ? keyAfter(after) : prefixEnd(folder);
  }
  if (start === null) return undefined;
  const rest = { start, end: prefixEnd(prefix), revision, keysOnly: true, limit: 1 };
  for await (const [record] of scan.pages(rest)) if (record !== undefined) return record;
}

function folderOf(key: Key, { prefix, delimiter }: FolderRequest): Key | null {
  const at = delimiter === undefined
    ? endOfFolder(key, prefix.length)
    : key.indexOf(delimiter, prefix.length);
  return at < 0 ? null : key.slice(0, at + (delimiter?.length ?? 0)) as Key;
}

function rangeBelow(prefix: Key): KeyRange {
  return { start: prefix, end: prefixEnd(prefix) };
}
