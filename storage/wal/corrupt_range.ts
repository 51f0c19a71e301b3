// Identifies the entries in a corrupt range of a segment from the records around it.
//
// Each frame can be checked alone, because the checksum that it continues is right before it. A
// commit names the start of its batch, and entries and commits name the entry before them. So index
// and term of a corrupt entry are mostly known. With them the node can vote, and ask its peers for
// the entry.

import type { CorruptEntry, LogIndex, LogPosition, Term } from "@raftkv/core/raft";
import {
  FRAME_BODY_BYTES_MAX,
  FRAME_HEADER_BYTES,
  FRAME_OVERHEAD_BYTES,
  FRAME_TYPES,
  readFrame,
  readU32,
} from "./frame.ts";
import { type Commit, COMMIT_BODY_BYTES, COMMIT_FRAME_BYTES, decodeRecord } from "./record.ts";

/** A position in a segment. */
export interface SegmentPosition {
  readonly offsetBytes: number;
  /** Checksum of the segment's header. */
  readonly salt: number;
}

/** A range of a segment without a valid frame. */
export interface Gap {
  /** Offset of its first byte. */
  readonly offsetBytes: number;
  /** Offset of the next valid frame, or of the next batch. */
  readonly endBytes: number;
  /** Offset of the batch that contains its end. */
  readonly batchStartBytes: number;
  /** Whether a batch ends within it. */
  readonly crossesBatches: boolean;
  /**
   * Number of entry frames in it, if the lengths in them lead exactly to its end and nothing else
   * can have been there; else null.
   */
  readonly entryFrames: number | null;
}

/** Returns the valid commits from a position on, in order. */
export function* commitsFrom(
  bytes: Uint8Array,
  { offsetBytes, salt }: SegmentPosition,
): Generator<Commit> {
  const lastStart = bytes.length - COMMIT_FRAME_BYTES;
  let at = bytes.indexOf(FRAME_TYPES.commit, offsetBytes);
  for (; at >= 0 && at <= lastStart; at = bytes.indexOf(FRAME_TYPES.commit, at + 1)) {
    if (readU32(bytes, at + FRAME_HEADER_BYTES - 4) !== COMMIT_BODY_BYTES) continue;
    const frame = readFrame(bytes, { offsetBytes: at, link: linkAt(bytes, at, salt) });
    if (typeof frame === "string") continue;
    const record = decodeRecord(frame);
    if (typeof record !== "string" && record.kind === "commit") yield record.commit;
  }
}

/** Returns the gap that begins at an invalid frame; null if no commit follows. */
export function findGap(bytes: Uint8Array, place: SegmentPosition): Gap | null {
  const { offsetBytes } = place;
  const [commit] = commitsFrom(bytes, place);
  if (commit === undefined) return null;
  const batchStartBytes = commit.durableBytes;
  const crossesBatches = batchStartBytes > offsetBytes;
  const walk = walkFrom(bytes, { ...place, batchStartBytes });
  if (walk !== null && !(crossesBatches && walk.endBytes < batchStartBytes)) {
    const { endBytes, entryFrames } = walk;
    return { offsetBytes, endBytes, batchStartBytes, crossesBatches, entryFrames };
  }
  // The commit of the damaged batch is gone, so the valid frames in the rest of it do not count.
  const endBytes = crossesBatches ? batchStartBytes : frameAfter(bytes, place);
  const isEntry = !crossesBatches && isSoleEntry(bytes, offsetBytes, endBytes);
  const entryFrames = isEntry ? 1 : null;
  return { offsetBytes, endBytes, batchStartBytes, crossesBatches, entryFrames };
}

/**
 * Returns the entries that were in a gap.
 *
 * @param around `before`: position of the last entry before the gap; `isContiguous`: whether the same
 *   batch has entries before and after it; `target`: position that the first record after the gap names
 *   as the one before itself.
 * @returns null if they cannot be identified
 */
export function corruptEntriesIn(
  gap: Gap,
  { before, isContiguous, target }: {
    readonly before: LogPosition;
    readonly isContiguous: boolean;
    readonly target: LogPosition;
  },
): readonly CorruptEntry[] | null {
  const count = target.index - before.index;
  const isOneTerm = target.term === before.term;
  // The gap held no entries, or a later batch has replaced them.
  if (count < 0 || (count === 0 && isOneTerm)) return [];
  // A leader never replaces entries of its own term. If the term is the same, so is that of all
  // between.
  const isAppendOnly = count > 0 && (isContiguous || isOneTerm || gap.entryFrames === count);
  if (isAppendOnly && (isOneTerm || count === 1)) {
    return Array.from({ length: count }, (_, at) => ({
      kind: "lost",
      index: (before.index + 1 + at) as LogIndex,
      term: target.term as Term,
    }));
  }
  const replacesOne = gap.entryFrames === 1 && count <= 0 && !isContiguous;
  return replacesOne ? [{ kind: "lost", index: target.index, term: target.term }] : null;
}

/** Follows the lengths of damaged frames to the next valid one. */
function walkFrom(
  bytes: Uint8Array,
  { offsetBytes, salt, batchStartBytes }: SegmentPosition & { readonly batchStartBytes: number },
): { readonly endBytes: number; readonly entryFrames: number | null } | null {
  let entryFrames: number | null = 0;
  for (let at = offsetBytes;;) {
    const type = plausibleTypeAt(bytes, at);
    if (type === null) return null;
    const end = at + FRAME_OVERHEAD_BYTES + readU32(bytes, at + FRAME_HEADER_BYTES - 4);
    if (end >= bytes.length) return null;
    // A vote never ends a batch, so a frame that does was a commit, even if its type is wrong.
    const isCommit = type === FRAME_TYPES.commit && end === batchStartBytes;
    if (type === FRAME_TYPES.entry && entryFrames !== null) entryFrames++;
    else if (!isCommit) entryFrames = null;
    if (
      typeof readFrame(bytes, { offsetBytes: end, link: linkAt(bytes, end, salt) }) !== "string"
    ) {
      return { endBytes: end, entryFrames };
    }
    at = end;
  }
}

/** Returns the offset of the next valid frame. There is one, because a commit follows. */
function frameAfter(bytes: Uint8Array, { offsetBytes, salt }: SegmentPosition): number {
  for (let at = offsetBytes + 1;; at++) {
    if (plausibleTypeAt(bytes, at) === null) continue;
    if (typeof readFrame(bytes, { offsetBytes: at, link: linkAt(bytes, at, salt) }) !== "string") {
      return at;
    }
  }
}

/** Whether the bytes are one entry whose type, length or checksum alone is damaged. */
function isSoleEntry(bytes: Uint8Array, startBytes: number, endBytes: number): boolean {
  if (endBytes - startBytes <= FRAME_OVERHEAD_BYTES) return false;
  const record = decodeRecord({
    type: FRAME_TYPES.entry,
    content: bytes.subarray(startBytes, endBytes - 4),
    checksum: 0,
    endBytes,
  });
  return typeof record !== "string";
}

/** Returns the type if the bytes look like the start of a frame, or null. */
function plausibleTypeAt(bytes: Uint8Array, at: number): number | null {
  if (bytes.length - at < FRAME_OVERHEAD_BYTES) return null;
  const type = bytes[at]!;
  if (type < FRAME_TYPES.hardState || type > FRAME_TYPES.repair) return null;
  if (bytes[at + 1] !== 0 || bytes[at + 2] !== 0 || bytes[at + 3] !== 0) return null;
  const sizeBytes = readU32(bytes, at + FRAME_HEADER_BYTES - 4);
  return sizeBytes > FRAME_BODY_BYTES_MAX ? null : type;
}

/** Returns the chain link of a frame: the checksum is in the four bytes before it. */
function linkAt(bytes: Uint8Array, offsetBytes: number, salt: number) {
  return { salt, checksum: readU32(bytes, offsetBytes - 4) };
}
