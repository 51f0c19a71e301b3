// Identification of corrupt entries from the records around them.

import { assertEquals } from "@std/assert";
import { deduceEntriesLostInGap, type UnreadableGap } from "../../storage/wal/corrupt_range.ts";
import { positionOf } from "../support/storage/fixtures.ts";

type Pair = readonly [index: number, term: number];

/**
 * Returns the corrupt entries between two positions as pairs; null if they cannot be identified.
 */
function lost(
  before: Pair,
  target: Pair,
  known: { readonly isContiguous?: boolean; readonly entryFrames?: number } = {},
): Pair[] | null {
  const { isContiguous = false, entryFrames = null } = known;
  const gap: UnreadableGap = {
    offsetBytes: 100,
    endBytes: 300,
    batchStartBytes: 50,
    crossesBatches: !isContiguous,
    entryFrames,
  };
  const around = { before: positionOf(...before), isContiguous, target: positionOf(...target) };
  return deduceEntriesLostInGap(gap, around)?.map(({ index, term }) => [index, term] as const) ??
    null;
}

Deno.test("deduceEntriesLostInGap gives corrupt entries between two entries of the same term that term", () => {
  assertEquals(lost([3, 2], [5, 2]), [[4, 2], [5, 2]]);
  assertEquals(lost([3, 2], [4, 2], { isContiguous: true }), [[4, 2]]);
  assertEquals(lost([3, 2], [3, 2]), []);
});

Deno.test("deduceEntriesLostInGap identifies one corrupt entry at a term change only if no entry can have been overwritten", () => {
  assertEquals(lost([3, 2], [4, 5], { isContiguous: true }), [[4, 5]]);
  assertEquals(lost([3, 2], [4, 5], { entryFrames: 1 }), [[4, 5]]);
  // A new leader may have replaced entry 3 as well.
  assertEquals(lost([3, 2], [4, 5]), null);
  assertEquals(lost([3, 2], [4, 5], { entryFrames: 2 }), null);
});

Deno.test("deduceEntriesLostInGap returns null when the term changes somewhere among several corrupt entries", () => {
  assertEquals(lost([3, 2], [5, 4], { isContiguous: true }), null);
  assertEquals(lost([3, 2], [5, 4], { entryFrames: 2 }), null);
});

Deno.test("deduceEntriesLostInGap identifies a single corrupt entry that overwrites the last entry", () => {
  assertEquals(lost([3, 2], [3, 4], { entryFrames: 1 }), [[3, 4]]);
  assertEquals(lost([3, 2], [3, 4]), null);
  assertEquals(lost([3, 2], [3, 4], { entryFrames: 2 }), null);
});

Deno.test("deduceEntriesLostInGap ignores corrupt entries that a later batch overwrote", () => {
  assertEquals(lost([7, 2], [5, 1]), []);
});
