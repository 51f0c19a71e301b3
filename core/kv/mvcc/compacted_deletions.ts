// The deletions that automatic compaction has taken from the history, as a bounded table of key ranges.
//
// The table may blame a key for a deletion of its neighbour, but it forgets no deletion. So where it has
// none since a revision, there was none. It is replicated state: its limits and its way of merging belong
// to the version of the state.

import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import { type Key, keyAfter, keyFromBytes, keyToBytes, prefixEnd } from "../records/key.ts";
import type { KeyMetadata } from "../records/record.ts";
import { countWhile } from "../records/sorted.ts";
import type { KeyRange } from "./range.ts";

/** A range in which keys were deleted. */
export interface DeletedRange extends KeyRange {
  /** No compacted deletion in the range is newer. */
  readonly deleteRevision: number;
  /** No record that such a deletion has ended is newer. */
  readonly putRevision: number;
  /** Whether the range is one key, which `deleteRevision` has deleted. */
  readonly isExact: boolean;
}

/** The most ranges. A table with more merges them into half as many, or fewer. */
export const DELETED_RANGES_MAX = 2_048;

/** The longest bound of a range. Keys that begin with the same bytes of this length share a range. */
export const BOUND_BYTES_MAX = 256;

/** Disjoint ranges in the order of their keys. */
export class CompactedDeletions {
  readonly #ranges: DeletedRange[] = [];

  /** Records that a revision has deleted a record. Revisions come in order. */
  add({ key, modRevision }: Pick<KeyMetadata, "key" | "modRevision">, revision: number): void {
    const isExact = key.length < BOUND_BYTES_MAX;
    // Without the copy, a key would keep the string in which the change log has joined it with others.
    const start = keyFromBytes(keyToBytes(key.slice(0, BOUND_BYTES_MAX) as Key));
    const end = isExact ? keyAfter(start) : prefixEnd(start);
    const putRevision = isExact ? modRevision : revision;
    const parts = [{ start, end, deleteRevision: revision, putRevision, isExact }];
    const at = this.#countBefore(start);
    const around = this.#ranges[at];
    const isInside = around !== undefined && around.start <= start;
    if (isInside && around.start < start) parts.unshift({ ...around, end: start });
    if (isInside && around.end !== end) parts.push({ ...around, start: end! });
    this.#ranges.splice(at, isInside ? 1 : 0, ...parts);
    if (this.#ranges.length <= DELETED_RANGES_MAX) return;
    merge(this.#ranges.splice(0), DELETED_RANGES_MAX / 2, this.#ranges);
  }

  /** Returns the ranges that overlap a range. */
  overlapping({ start, end }: KeyRange): DeletedRange[] {
    const to = countWhile(this.#ranges, (range) => end === null || range.start < end);
    return this.#ranges.slice(this.#countBefore(start), to);
  }

  /** Returns all ranges, for a snapshot. */
  capture(): readonly DeletedRange[] {
    return this.#ranges.slice();
  }

  /** Appends a range of a snapshot. */
  restore(range: DeletedRange): void {
    this.#ranges.push(range);
  }

  #countBefore(key: Key): number {
    return countWhile(this.#ranges, ({ end }) => end !== null && end <= key);
  }
}

/**
 * Merges ranges into at most `countMax`, and appends them to `merged`. The prefixes that branch off at each
 * byte get equal shares, and pass on what they do not need. Many deletions below one prefix therefore blur
 * only that prefix.
 */
function merge(ranges: readonly DeletedRange[], countMax: number, merged: DeletedRange[]): void {
  if (ranges.length <= countMax) return void merged.push(...ranges);
  if (countMax === 1) return void merged.push(unionOf(ranges));
  const ends = branchEndsOf(ranges);
  const share = shareOf(ends.map((end, at) => at === 0 ? end : end - ends[at - 1]!), countMax);
  // Where there are more branches than places, neighbours share one.
  const stride = Math.ceil(ends.length / countMax);
  for (let at = 0; at < ends.length; at += stride) {
    merge(ranges.slice(at === 0 ? 0 : ends[at - 1], ends[at + stride - 1]), share, merged);
  }
}

/** Divides two or more ranges by the first byte in which their starts differ. Returns the end of each part. */
function branchEndsOf(ranges: readonly DeletedRange[]): number[] {
  const byteOf = (at: number) => ranges[at]!.start.charCodeAt(common);
  let common = 0;
  while (byteOf(0) === byteOf(ranges.length - 1)) common++;
  const ends = [];
  for (let at = 1; at <= ranges.length; at++) {
    if (at === ranges.length || byteOf(at) !== byteOf(at - 1)) ends.push(at);
  }
  return ends;
}

/** Returns the most that each part may keep, so that all fit in `total`; at least 1. */
function shareOf(sizes: readonly number[], total: number): number {
  for (let share = 1;;) {
    const left = sizes.reduce((left, size) => left - Math.min(size, share), total);
    const more = Math.floor(left / sizes.filter((size) => size > share).length);
    if (more <= 0) return share;
    share += more;
  }
}

function unionOf(ranges: readonly DeletedRange[]): DeletedRange {
  let [deleteRevision, putRevision] = [0, 0];
  for (const range of ranges) {
    deleteRevision = Math.max(deleteRevision, range.deleteRevision);
    putRevision = Math.max(putRevision, range.putRevision);
  }
  const [{ start }, { end }] = [ranges[0]!, ranges.at(-1)!];
  return { start, end, deleteRevision, putRevision, isExact: false };
}

/** Writes a range. An empty end stands for none. */
export function writeDeletedRange(writer: ByteWriter, range: DeletedRange): void {
  writer.byteString(range.start);
  writer.flag(range.isExact);
  if (!range.isExact) writer.byteString(range.end ?? "");
  writer.varint(range.deleteRevision);
  writer.varint(range.putRevision);
}

/** Reads what {@linkcode writeDeletedRange} wrote. */
export function readDeletedRange(reader: ByteReader): DeletedRange {
  const start = reader.byteString(BOUND_BYTES_MAX) as Key;
  const isExact = reader.flag();
  const end = isExact ? keyAfter(start) : reader.byteString(BOUND_BYTES_MAX) as Key || null;
  if (end !== null && end <= start) reader.fail("Key range of compacted deletions is empty");
  return { start, end, deleteRevision: reader.varint(), putRevision: reader.varint(), isExact };
}
