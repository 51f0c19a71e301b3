// Identifies the entries in a corrupt range of a segment from the records around it.
//
// Each frame can be checked alone, because the checksum that it continues is right before it. A
// commit names the start of its batch, and entries and commits name the entry before them. So index
// and term of a corrupt entry can usually be deduced. With them the node can vote, and ask its
// peers for the entry.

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

/** An offset in a segment, with the salt that is needed to verify the frames there. */
interface SegmentOffsetAndSalt {
  readonly offsetBytes: number;
  /** Checksum of the segment's header. */
  readonly salt: number;
}

/** A corrupt byte range of a segment, whose frames are not used. */
export interface UnreadableGap {
  /** Offset of the gap's first byte in the segment. */
  readonly offsetBytes: number;
  /** Offset at which the gap ends: that of the next valid frame, or of the next batch. */
  readonly endBytes: number;
  /** Offset of the start of the batch in which the gap ends. */
  readonly batchStartBytes: number;
  /** Whether the gap extends over the end of a batch. */
  readonly crossesBatches: boolean;
  /**
   * The number of entry records in the gap, if their length fields lead exactly to its end and it
   * can have held no other records, apart from a commit. It is also 1 if the gap lies within one
   * batch and its bytes decode as exactly one entry. Otherwise null.
   */
  readonly entryFrames: number | null;
}

/**
 * Searches a segment from an offset on, and yields each commit record with a valid checksum, in
 * order.
 */
export function* findCommitRecordsFrom(
  bytes: Uint8Array,
  { offsetBytes, salt }: SegmentOffsetAndSalt,
): Generator<Commit> {
  const lastStart = bytes.length - COMMIT_FRAME_BYTES;
  let at = bytes.indexOf(FRAME_TYPES.commit, offsetBytes);
  for (; at >= 0 && at <= lastStart; at = bytes.indexOf(FRAME_TYPES.commit, at + 1)) {
    if (readU32(bytes, at + FRAME_HEADER_BYTES - 4) !== COMMIT_BODY_BYTES) continue;
    const frame = readFrame(bytes, { offsetBytes: at, link: checksumSeedAt(bytes, at, salt) });
    if (typeof frame === "string") continue;
    const record = decodeRecord(frame);
    if (typeof record !== "string" && record.kind === "commit") yield record.commit;
  }
}

/**
 * Determines the extent of the corrupt range that begins at an invalid frame; null if no valid
 * commit record follows it.
 */
export function findUnreadableGap(
  bytes: Uint8Array,
  place: SegmentOffsetAndSalt,
): UnreadableGap | null {
  const { offsetBytes } = place;
  const [commit] = findCommitRecordsFrom(bytes, place);
  if (commit === undefined) return null;
  const batchStartBytes = commit.durableBytes;
  const crossesBatches = batchStartBytes > offsetBytes;
  const walk = followFrameLengths(bytes, { ...place, batchStartBytes });
  if (walk !== null && !(crossesBatches && walk.endBytes < batchStartBytes)) {
    const { endBytes, entryFrames } = walk;
    return { offsetBytes, endBytes, batchStartBytes, crossesBatches, entryFrames };
  }
  // If the gap crosses batches, the commit record of the corrupt batch is lost, so the valid frames
  // in the rest of that batch are ignored.
  const endBytes = crossesBatches ? batchStartBytes : nextValidFrameOffset(bytes, place);
  const isEntry = !crossesBatches && decodesAsOneEntry(bytes, offsetBytes, endBytes);
  const entryFrames = isEntry ? 1 : null;
  return { offsetBytes, endBytes, batchStartBytes, crossesBatches, entryFrames };
}

/**
 * Deduces the index and term of each entry that was in a corrupt range, from the records around it.
 *
 * @param around `before`: position of the last entry before the gap; `isContiguous`: whether the
 *   gap lies within one batch, after an entry of that batch; `target`: position that the first
 *   entry or commit record after the gap names as the one before itself.
 * @returns null if they cannot be identified
 */
export function deduceEntriesLostInGap(
  gap: UnreadableGap,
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
  // A leader never replaces entries of its own term. So if the entries before and at the end of the
  // gap have the same term, all entries between them have it too.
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

/**
 * Follows the length fields of corrupt frames to the next valid frame, and counts the entry frames
 * on the way. Returns null if the lengths lead to no valid frame.
 */
function followFrameLengths(
  bytes: Uint8Array,
  { offsetBytes, salt, batchStartBytes }: SegmentOffsetAndSalt & {
    readonly batchStartBytes: number;
  },
): { readonly endBytes: number; readonly entryFrames: number | null } | null {
  let entryFrames: number | null = 0;
  for (let at = offsetBytes;;) {
    const type = plausibleFrameTypeAt(bytes, at);
    if (type === null) return null;
    const end = at + FRAME_OVERHEAD_BYTES + readU32(bytes, at + FRAME_HEADER_BYTES - 4);
    if (end >= bytes.length) return null;
    // The type may be corrupt too. But a vote never ends a batch, so a frame that does is not one.
    const isCommit = type === FRAME_TYPES.commit && end === batchStartBytes;
    if (type === FRAME_TYPES.entry && entryFrames !== null) entryFrames++;
    else if (!isCommit) entryFrames = null;
    if (
      typeof readFrame(bytes, { offsetBytes: end, link: checksumSeedAt(bytes, end, salt) }) !==
        "string"
    ) {
      return { endBytes: end, entryFrames };
    }
    at = end;
  }
}

/** Returns the offset of the next valid frame. There is one, because a commit follows. */
function nextValidFrameOffset(
  bytes: Uint8Array,
  { offsetBytes, salt }: SegmentOffsetAndSalt,
): number {
  for (let at = offsetBytes + 1;; at++) {
    if (plausibleFrameTypeAt(bytes, at) === null) continue;
    if (
      typeof readFrame(bytes, { offsetBytes: at, link: checksumSeedAt(bytes, at, salt) }) !==
        "string"
    ) {
      return at;
    }
  }
}

/**
 * Whether a byte range decodes as exactly one entry record, if its type, length and checksum are
 * ignored. The entry's content may still be corrupt.
 */
function decodesAsOneEntry(bytes: Uint8Array, startBytes: number, endBytes: number): boolean {
  if (endBytes - startBytes <= FRAME_OVERHEAD_BYTES) return false;
  const record = decodeRecord({
    type: FRAME_TYPES.entry,
    content: bytes.subarray(startBytes, endBytes - 4),
    checksum: 0,
    endBytes,
  });
  return typeof record !== "string";
}

/** Returns the frame type if the bytes at `at` look like a frame header; otherwise null. */
function plausibleFrameTypeAt(bytes: Uint8Array, at: number): number | null {
  if (bytes.length - at < FRAME_OVERHEAD_BYTES) return null;
  const type = bytes[at]!;
  if (type < FRAME_TYPES.hardState || type > FRAME_TYPES.repair) return null;
  if (bytes[at + 1] !== 0 || bytes[at + 2] !== 0 || bytes[at + 3] !== 0) return null;
  const sizeBytes = readU32(bytes, at + FRAME_HEADER_BYTES - 4);
  return sizeBytes > FRAME_BODY_BYTES_MAX ? null : type;
}

/**
 * Returns what is needed to verify the frame at an offset: the salt, and the previous frame's
 * checksum, which is in the four bytes before it.
 */
function checksumSeedAt(bytes: Uint8Array, offsetBytes: number, salt: number) {
  return { salt, checksum: readU32(bytes, offsetBytes - 4) };
}
