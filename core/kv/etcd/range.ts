// Reads a range by etcd's rules: filtered, sorted, and with the number of its keys at any revision.

import type { RangeResult } from "../commands/operation_result.ts";
import type { KeyRange } from "../mvcc/range.ts";
import { type Key, keyAfter } from "../records/key.ts";
import type { KvRecord } from "../records/record.ts";
import { countOf, type EtcdReader, PAGE_KEYS, pagesOf, type Steps } from "./pages.ts";
import { SortedRecords, type ValueTieBreaker } from "./sorted_records.ts";
import type { EtcdRange, RevisionFilter } from "./txn.ts";

/** Counting this many keys is one unit of work, since it takes as long as visiting one key. */
const COUNTED_KEYS_PER_WORK_UNIT = 64;

/**
 * Returns why a revision cannot be read (it is compacted or in the future), or null if it can.
 * Revision 0 means the current one.
 */
export function unreadableReason(
  reader: Pick<EtcdReader, "revision" | "compactRevision">,
  revision: number,
): "compacted" | "future_revision" | null {
  if (revision > reader.revision) return "future_revision";
  return revision !== 0 && revision < reader.compactRevision ? "compacted" : null;
}

/**
 * Reads a range at a readable revision. Unless the reader is a view, the values are parts of the
 * store's memory.
 *
 * @param breakTie For a sort by value, if the reader cuts values short.
 */
export function* readEtcdRange(
  reader: EtcdReader,
  range: EtcdRange,
  breakTie?: ValueTieBreaker,
): Steps<RangeResult> {
  const { start, end, limit, sortTarget, sortOrder, keysOnly, filter } = range;
  const revision = range.revision || reader.revision;
  if (range.countOnly) {
    const count = yield* countKeysAtRevision(reader, { start, end, revision });
    return { kind: "range", records: [], count, more: false, keysOnly };
  }
  // One more than the limit shows whether there are more.
  const kept = limit === 0 ? Infinity : limit + 1;
  const descending = sortOrder === "descend";
  const sorted = sortTarget === "key"
    ? null
    : new SortedRecords(sortTarget, { descending, limit: kept, breakTie });
  const pages = pagesOf(reader, {
    start,
    end,
    revision,
    descending: descending && sorted === null,
    keysOnly: keysOnly && sortTarget !== "value",
    limit: filter === null && (sorted === null || sortOrder === "none") ? kept : Infinity,
  });
  let records: KvRecord[] = [];
  let count = 0;
  let isCounted = false;
  for (const page of pages) {
    const passed = filter === null ? page.records : page.records.filter(filterPredicateOf(filter));
    if (sorted === null) records.push(...passed);
    else yield* sorted.add(passed);
    count += page.records.length;
    isCounted = page.isLast;
    yield page.work;
    if (records.length >= kept) break;
  }
  if (sorted !== null) records = yield* sorted.finish();
  const more = records.length >= kept;
  if (more) records.length = limit;
  if (keysOnly && sortTarget === "value") records = records.map(withoutValue);
  if (!isCounted) count = yield* countKeysAtRevision(reader, { start, end, revision });
  return { kind: "range", records, count, more, keysOnly };
}

/** Returns a predicate that tells whether a record's revisions are within the bounds of a filter. */
export function filterPredicateOf(
  { modMin, modMax, createMin, createMax }: RevisionFilter,
): (record: KvRecord) => boolean {
  return ({ modRevision: mod, createRevision: create }: KvRecord) =>
    mod >= modMin && mod <= modMax && create >= createMin && create <= createMax;
}

function withoutValue(record: KvRecord): KvRecord {
  return { ...record, value: NO_VALUE };
}

/** A range of keys at a revision. */
type RangeAtRevision = KeyRange & { readonly revision: number };

function* countKeysAtRevision(reader: EtcdReader, keys: RangeAtRevision): Steps<number> {
  const { revision } = keys;
  let count = yield* countOf(reader, keys);
  yield count / COUNTED_KEYS_PER_WORK_UNIT;
  if (revision === reader.revision) return count;
  // Clients usually page through a list at a recent revision, since which few keys have changed. It
  // is then cheaper to correct the current count for those keys.
  const changed = reader.revision - revision <= count
    ? yield* keysChangedSince(reader, keys)
    : null;
  if (changed === null) return yield* countByPages(reader, keys);
  for (const start of changed) {
    const key = { start, end: keyAfter(start), revision };
    count += (yield* countByPages(reader, key)) - (yield* countOf(reader, key));
  }
  return count;
}

function* countByPages(reader: EtcdReader, keys: RangeAtRevision): Steps<number> {
  let count = 0;
  for (const { records, work } of pagesOf(reader, { ...keys, keysOnly: true, limit: Infinity })) {
    count += records.length;
    yield work;
  }
  return count;
}

/** Returns the keys of a range that changed after a revision, or null if the reader does not know. */
function* keysChangedSince(reader: EtcdReader, keys: RangeAtRevision): Steps<Set<Key> | null> {
  const { start, end } = keys;
  const changed = new Set<Key>();
  let visits = 0;
  for (let revision = keys.revision + 1; revision <= reader.revision; revision++) {
    const all = reader.keysAt?.(revision) ?? null;
    if (all === null) return null;
    for (const key of all) {
      if (key >= start && (end === null || key < end)) changed.add(key);
      if (++visits % PAGE_KEYS === 0) yield PAGE_KEYS;
    }
    if (++visits % PAGE_KEYS === 0) yield PAGE_KEYS;
  }
  return changed;
}

const NO_VALUE = new Uint8Array(0);
