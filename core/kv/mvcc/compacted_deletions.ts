// A bounded table of key ranges that summarizes the deletions which automatic compaction has
// removed from the history. `resumption.ts` uses it.
//
// The table is conservative. After ranges are merged, it may report a deletion for a key when only
// a neighbour was deleted, but it never forgets a deletion. So if it shows none in a range since
// some revision, there was none. It is replicated state: changing its limits or the way it merges
// needs a new version of the state.

import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import { type Key, keyAfter, keyFromBytes, keyToBytes, prefixEnd } from "../records/key.ts";
import type { KeyMetadata } from "../records/record.ts";
import { partitionPoint } from "../records/sorted.ts";
import type { KeyRange } from "./range.ts";

/** A key range in which keys were deleted at revisions that have since been compacted. */
export interface DeletedRange extends KeyRange {
  /** An upper bound of the revisions of the compacted deletions in the range. */
  readonly deleteRevision: number;
  /** An upper bound of the `modRevision` of the records that those deletions removed. */
  readonly putRevision: number;
  /** Whether the range is a single key, which was deleted exactly at `deleteRevision`. */
  readonly isExact: boolean;
}

/** Maximum number of ranges in the table. Above it, they are merged into half as many, or fewer. */
export const DELETED_RANGES_MAX = 2_048;

/**
 * Maximum length of a range's start or end. Keys that share a prefix of this length fall into one
 * range.
 */
export const RANGE_BOUND_BYTES_MAX = 256;

/** Remembers in which key ranges the compacted deletions took place, as sorted, disjoint ranges. */
export class CompactedDeletions {
  readonly #ranges: DeletedRange[] = [];

  /**
   * Records that `revision` deleted a key that was last written at `modRevision`. Calls must be in
   * the order of revisions.
   */
  add({ key, modRevision }: Pick<KeyMetadata, "key" | "modRevision">, revision: number): void {
    const isExact = key.length < RANGE_BOUND_BYTES_MAX;
    // Copies the key: as a substring, it would keep the change log's whole packed string in memory.
    const start = keyFromBytes(keyToBytes(key.slice(0, RANGE_BOUND_BYTES_MAX) as Key));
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
    mergeDownToCount(this.#ranges.splice(0), DELETED_RANGES_MAX / 2, this.#ranges);
  }

  /** Returns the ranges that overlap a range. */
  overlapping({ start, end }: KeyRange): DeletedRange[] {
    const to = partitionPoint(this.#ranges, (range) => end === null || range.start < end);
    return this.#ranges.slice(this.#countBefore(start), to);
  }

  /** Returns all ranges, for a snapshot. */
  capture(): readonly DeletedRange[] {
    return this.#ranges.slice();
  }

  /** Appends a range while a snapshot is restored. */
  restore(range: DeletedRange): void {
    this.#ranges.push(range);
  }

  #countBefore(key: Key): number {
    return partitionPoint(this.#ranges, ({ end }) => end !== null && end <= key);
  }
}

/**
 * Merges ranges into at most `countMax`, and appends them to `merged`. It groups the ranges by the
 * first byte in which they differ, and recurses. The groups get equal shares of `countMax`, and
 * what a small group does not need goes to the others. Many deletions under one prefix therefore
 * cost precision only under that prefix.
 */
function mergeDownToCount(
  ranges: readonly DeletedRange[],
  countMax: number,
  merged: DeletedRange[],
): void {
  if (ranges.length <= countMax) return void merged.push(...ranges);
  if (countMax === 1) return void merged.push(unionOf(ranges));
  const ends = prefixGroupEndIndexes(ranges);
  const share = fairRangeCountPerGroup(
    ends.map((end, at) => at === 0 ? end : end - ends[at - 1]!),
    countMax,
  );
  // If there are more groups than `countMax`, neighbouring groups are merged into one range.
  const stride = Math.ceil(ends.length / countMax);
  for (let at = 0; at < ends.length; at += stride) {
    mergeDownToCount(
      ranges.slice(at === 0 ? 0 : ends[at - 1], ends[at + stride - 1]),
      share,
      merged,
    );
  }
}

/**
 * Groups two or more sorted ranges by the first byte in which their starts differ. Returns the
 * index after each group.
 */
function prefixGroupEndIndexes(ranges: readonly DeletedRange[]): number[] {
  const byteOf = (at: number) => ranges[at]!.start.charCodeAt(common);
  let common = 0;
  while (byteOf(0) === byteOf(ranges.length - 1)) common++;
  const ends = [];
  for (let at = 1; at <= ranges.length; at++) {
    if (at === ranges.length || byteOf(at) !== byteOf(at - 1)) ends.push(at);
  }
  return ends;
}

/**
 * Returns the largest cap on each group's size under which the sizes add up to at most `total`; at
 * least 1.
 */
function fairRangeCountPerGroup(sizes: readonly number[], total: number): number {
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

/** Writes a range of deletions into a snapshot. A range without an upper bound gets an empty end. */
export function writeDeletedRange(writer: ByteWriter, range: DeletedRange): void {
  writer.byteString(range.start);
  writer.flag(range.isExact);
  if (!range.isExact) writer.byteString(range.end ?? "");
  writer.varint(range.deleteRevision);
  writer.varint(range.putRevision);
}

/** Reads what {@linkcode writeDeletedRange} wrote. */
export function readDeletedRange(reader: ByteReader): DeletedRange {
  const start = reader.byteString(RANGE_BOUND_BYTES_MAX) as Key;
  const isExact = reader.flag();
  const end = isExact ? keyAfter(start) : reader.byteString(RANGE_BOUND_BYTES_MAX) as Key || null;
  if (end !== null && end <= start) reader.fail("Key range of compacted deletions is empty");
  return { start, end, deleteRevision: reader.varint(), putRevision: reader.varint(), isExact };
}
