// Reads of keys and ranges, at the current revision or an earlier one.

import { invariant } from "../../assert.ts";
import type { ByteSlab } from "../../codec/byte_slab.ts";
import type { HistoryReader } from "./history.ts";
import { type Key, KEY_FIRST, keyAfter } from "../records/key.ts";
import { MISS } from "../records/arena_view.ts";
import type { LeaseTable } from "../leases/lease_table.ts";
import type { KvRecord } from "../records/record.ts";
import type { StoredRecord } from "../records/stored_record.ts";
import type { TreeReader } from "../records/tree.ts";

/** A lease and its remaining time. */
export interface LeaseTime {
  /** The id of the lease. */
  readonly id: number;
  /** The time to live after the grant or a renewal, in milliseconds. */
  readonly ttlMs: number;
  /** The remaining time, in milliseconds. */
  readonly leftMs: number;
  /** The attached keys, in order. */
  readonly keys: readonly Key[];
}

/** A range of keys. */
export interface KeyRange {
  /** The first key of the range. */
  readonly start: Key;
  /** The first key after the range, or null if the range has no end. */
  readonly end: Key | null;
}

/** Whether a range selects a single key: its end is the first possible key after its start. */
export function isOneKey({ start, end }: KeyRange): boolean {
  return end === keyAfter(start);
}

/** A request for one page of a range. */
export interface RangeRequest extends KeyRange {
  /** The revision to read. Default: the current one. */
  readonly revision?: number;
  /** Whether to read in descending order. */
  readonly descending?: boolean;
  /** Whether to return empty values. */
  readonly keysOnly?: boolean;
  /**
   * Whether to return values as parts of the store's memory. That saves a copy, but they are valid
   * only until the next entry is applied.
   */
  readonly asViews?: boolean;
  /** An allocator for the copies of small values. */
  readonly slab?: ByteSlab;
  /** The `next` of the previous page. Reading continues after it. */
  readonly after?: Key;
  /** Maximum number of records; at least 1. */
  readonly limit: number;
  /**
   * A soft limit on the size of the page's keys and values. The record that reaches it is the last
   * one.
   */
  readonly bytesMax: number;
}

/** A page of records. */
export interface RangePage {
  /** At most `limit` records. There may be none even if more follow. */
  readonly records: readonly KvRecord[];
  /** The `after` of the next page, or null if this is the last one. */
  readonly next: Key | null;
}

/** The parts of the state that reads of keys use. */
export interface ReadableKeys {
  readonly revision: number;
  readonly compactRevision: number;
  readonly records: TreeReader<StoredRecord>;
  readonly history: HistoryReader;
}

/** The parts of the state that reads of leases use. */
interface LeasesAndClock {
  readonly leases: LeaseTable;
  readonly clock: { readonly nowMs: number; readonly dateMs: number };
}

/** Reads a key at a readable revision. */
export function readKeyAt(
  source: ReadableKeys,
  key: Key,
  { revision, slab }: { readonly revision: number; readonly slab?: ByteSlab | undefined },
): KvRecord | undefined {
  requireReadableRevision(source, revision);
  const live = source.records.get(key);
  const stored = revision === source.revision
    ? live
    : recordAtRevision(source, { key, live, revision });
  return stored?.toRecord({ slab });
}

/** Returns a lease with its remaining time by the state's clock. */
export function readLeaseTtlAndKeys(source: LeasesAndClock, id: number): LeaseTime | null {
  const term = readLeaseTtl(source, id);
  return term && { id, ...term, keys: source.leases.keysOf(id) };
}

/** Returns a lease's time to live and remaining time, without its keys. Null if it does not exist. */
export function readLeaseTtl(
  { leases, clock }: LeasesAndClock,
  id: number,
): Pick<LeaseTime, "ttlMs" | "leftMs"> | null {
  const lease = leases.get(id);
  if (lease === undefined) return null;
  const nowMs = lease.deadlineRevision === undefined ? clock.nowMs : clock.dateMs;
  return { ttlMs: lease.ttlMs, leftMs: Math.max(0, lease.expiresMs - nowMs) };
}

/** Reads one page of a range. */
export function readRange(source: ReadableKeys, request: RangeRequest): RangePage {
  const { records, next } = findRangePage(source, request);
  return { records: records.map((stored) => stored.toRecord(request)), next };
}

/** Finds the records of one page of a range. In a view, the page ends before a record that it misses. */
export function findRangePage(
  source: ReadableKeys,
  request: RangeRequest,
): { readonly records: readonly StoredRecord[]; readonly next: Key | null } {
  const { revision = source.revision, limit, bytesMax, keysOnly = false } = request;
  requireReadableRevision(source, revision);
  const records: StoredRecord[] = [];
  let bytes = 0;
  let visits = 0;
  let last: Key | null = null;
  let next: Key | null = null;
  const visit = (key: Key, stored: StoredRecord | undefined): boolean => {
    const isFull = records.length >= limit || bytes >= bytesMax ||
      visits >= VISITED_KEYS_PER_PAGE_MAX;
    if (isFull) {
      next = last;
      return false;
    }
    visits++;
    last = key;
    if (stored === undefined) return true;
    bytes += keysOnly ? key.length : stored.contentBytes;
    records.push(stored);
    return true;
  };
  try {
    if (request.descending === true) walkDescending(source, { ...request, revision }, visit);
    else if (revision === source.revision) walkCurrentKeys(source, request, visit);
    else walkKeysAtPastRevision(source, { ...request, revision }, visit);
  } catch (thrown) {
    // A page that has reached its limit must know whether more records follow.
    if (thrown !== MISS || last === null || records.length >= limit) throw thrown;
    next = last;
  }
  return { records, next };
}

/**
 * Visits a key of the range with its record, which is undefined if the key did not exist at that
 * revision. Returns whether to continue.
 */
type KeyVisitor = (key: Key, stored: StoredRecord | undefined) => boolean;

function walkCurrentKeys(
  { records }: ReadableKeys,
  request: RangeRequest,
  visit: KeyVisitor,
): void {
  const { end } = request;
  records.scan(firstKeyOfPage(request), (key, stored) => {
    if (end !== null && key >= end) return false;
    return visit(key, stored);
  });
}

/** Visits all keys that exist or have a history, in ascending order. */
function walkKeysAtPastRevision(
  source: ReadableKeys,
  request: RangeRequest & { readonly revision: number },
  visit: KeyVisitor,
): void {
  const { records, history } = source;
  const { end, revision } = request;
  // The next key with a history. Most keys have none, and need no search in that tree.
  let past = history.ceilingKey(firstKeyOfPage(request));
  let goesOn = true;
  const visitDeletedBefore = (bound: Key | null) => {
    while (goesOn && past !== undefined && (bound === null || past < bound)) {
      goesOn = visit(past, history.at(past, revision));
      past = history.ceilingKey(keyAfter(past));
    }
  };
  records.scan(firstKeyOfPage(request), (key, live) => {
    if (end !== null && key >= end) return false;
    visitDeletedBefore(key);
    const hasHistory = key === past;
    if (hasHistory) past = history.ceilingKey(keyAfter(key));
    const mayHaveExisted = hasHistory || live.modRevision <= revision;
    goesOn &&= visit(
      key,
      mayHaveExisted ? recordAtRevision(source, { key, live, revision }) : undefined,
    );
    return goesOn;
  });
  visitDeletedBefore(end);
}

function firstKeyOfPage({ start, after }: RangeRequest): Key {
  const resumed = after === undefined ? KEY_FIRST : keyAfter(after);
  return resumed > start ? resumed : start;
}

/** Visits all keys that exist or have a history, in descending order. */
function walkDescending(
  source: ReadableKeys,
  request: RangeRequest & { readonly revision: number },
  visit: KeyVisitor,
): void {
  const { start, end, after, revision } = request;
  const isPresent = revision === source.revision;
  let from = after === undefined || (end !== null && end < after) ? end : after;
  while (true) {
    const live = source.records.lower(from);
    const past = isPresent ? undefined : source.history.lowerKey(from);
    const key = live === undefined || (past !== undefined && past > live[0]) ? past : live[0];
    if (key === undefined || key < start) return;
    const stored = live?.[0] === key ? live[1] : undefined;
    if (!visit(key, recordAtRevision(source, { key, live: stored, revision }))) return;
    from = key;
  }
}

/** Returns the version of a key at a readable revision. */
export function recordAtRevision(
  { history }: Pick<ReadableKeys, "history">,
  of: { readonly key: Key; readonly live: StoredRecord | undefined; readonly revision: number },
): StoredRecord | undefined {
  const { key, live, revision } = of;
  if (live !== undefined && live.modRevision <= revision) return live;
  return history.at(key, revision);
}

function requireReadableRevision(
  { revision, compactRevision }: ReadableKeys,
  asked: number,
): void {
  invariant(
    asked >= compactRevision && asked <= revision,
    "a read is at a revision that is neither compacted nor in the future",
    () => ({ asked, revision, compactRevision }),
  );
}

/**
 * Maximum number of keys visited for one page. It bounds the work of a read at an old revision, at
 * which many of the visited keys may not have existed.
 */
const VISITED_KEYS_PER_PAGE_MAX = 1_024;
