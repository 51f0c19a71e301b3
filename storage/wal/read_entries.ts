// Reads entries back from the segments. It may run while the log is appended to, truncated or compacted.

import {
  type Entry,
  type EntryRange,
  firstEntriesWithin,
  indexAfter,
  indexMin,
  type StoredEntry,
  type TermIndex,
} from "@raftkv/core/raft";
import { isUnrelatedToDisk } from "../vfs/deno_vfs.ts";
import type { Directory } from "../vfs/vfs.ts";
import type { EntryLocations, Extent, NamedExtent } from "./entry_locations.ts";
import {
  FRAME_OVERHEAD_BYTES,
  frameEndAt,
  readFrame,
  readFrameWithCorruptChecksum,
  readU32,
} from "./frame.ts";
import { decodeRecord } from "./record.ts";

/** Extents that are at most this far apart are read with one call. */
const SKIPPED_BYTES_MAX = 4_096;

/** A log in the segments of a directory. */
interface StoredLog {
  readonly directory: Directory;
  readonly terms: TermIndex;
  readonly locations: EntryLocations;
}

/**
 * Reads entries as `Storage.readEntries` does.
 *
 * @param options With `failsOnError`, an error of the disk is thrown. Otherwise the entries that it
 *   affects count as corrupt. An error that says nothing about the disk is always thrown.
 */
export async function readStoredEntries(
  { directory, terms, locations }: StoredLog,
  range: EntryRange,
  { failsOnError = false } = {},
): Promise<StoredEntry[]> {
  const { first, bytesMax } = range;
  if (first <= Math.max(locations.droppedIndex, terms.base.index)) return [];
  const { removals } = locations;
  const { extents, last } = locations.find({
    ...range,
    last: indexMin(range.last, terms.lastIndex),
  });
  const found: Entry[] = [];
  for (const group of adjacentExtents(extents)) {
    const bytes = await readExtents(directory, group).catch((error) => {
      if (failsOnError || isUnrelatedToDisk(error)) throw error;
      return new Uint8Array();
    });
    for (const extent of group) {
      for (
        const entry of entriesOfExtent(
          bytes.subarray(extent.offsetBytes - group[0]!.offsetBytes),
          extent,
        )
      ) {
        // A frame with another term holds an entry that was replaced.
        if (entry.index < first || entry.term !== terms.termAt(entry.index)) continue;
        found[entry.index - first] = entry;
      }
    }
  }
  const entries: StoredEntry[] = [];
  for (let index = first; index <= last; index = indexAfter(index)) {
    const entry = found[index - first];
    // An entry that was removed during the read is not corrupt.
    if (entry === undefined && locations.removals !== removals) break;
    entries.push(entry ?? { kind: "lost", index, term: terms.termAt(index)! });
  }
  return firstEntriesWithin(entries, bytesMax);
}

/** Groups the extents that follow each other in a segment. */
function adjacentExtents(extents: readonly NamedExtent[]): NamedExtent[][] {
  const groups: NamedExtent[][] = [];
  for (const extent of extents) {
    const before = groups.at(-1)?.at(-1);
    const skippedBytes = before?.name === extent.name ? extent.offsetBytes - before.endBytes : -1;
    if (skippedBytes >= 0 && skippedBytes <= SKIPPED_BYTES_MAX) groups.at(-1)!.push(extent);
    else groups.push([extent]);
  }
  return groups;
}

async function readExtents(
  directory: Directory,
  group: readonly NamedExtent[],
): Promise<Uint8Array> {
  const { name, offsetBytes } = group[0]!;
  const bytes = new Uint8Array(group.at(-1)!.endBytes - offsetBytes);
  const file = await directory.open(name, "read");
  try {
    return bytes.subarray(0, await file.readAt(offsetBytes, bytes));
  } finally {
    file.close();
  }
}

/**
 * Returns those entries of an extent whose frames are intact. Their payloads are views of `from`, the
 * bytes from the extent's offset on.
 */
export function entriesOfExtent(from: Uint8Array, extent: Extent): Entry[] {
  const { first, count, link: { salt } } = extent;
  const bytes = from.subarray(0, extent.endBytes - extent.offsetBytes);
  const entries: Entry[] = [];
  let { checksum } = extent.link;
  for (let offsetBytes = 0; offsetBytes + FRAME_OVERHEAD_BYTES <= bytes.length;) {
    const place = { offsetBytes, link: { salt, checksum } };
    const read = readFrame(bytes, place);
    const frame = typeof read === "string" ? readFrameWithCorruptChecksum(bytes, place) : read;
    // Unless its length is corrupt too, the frames after a corrupt one can still be checked.
    offsetBytes = frameEndAt(bytes, offsetBytes);
    checksum = frame?.checksum ?? readU32(bytes, offsetBytes - 4);
    const record = frame === null ? "Record is corrupt" : decodeRecord(frame);
    if (typeof record === "string" || !("entry" in record)) continue;
    const { entry } = record;
    if (entry.index >= first && entry.index < first + count) entries.push(entry);
  }
  return entries;
}
