// Rewrites the last batch of the log to a new file when a node starts.
//
// After a failed sync Linux marks the pages as clean. They stay readable until the machine
// restarts, later syncs succeed, and bytes written over or after them may be lost as well. The last
// process may have met such a failure, or may have been killed before its sync. Each batch proves
// that those before it were synced. Nothing proves that for the last one, so it is written again,
// to a new file. A marker written on failure could itself be lost, and a copy of the whole segment
// may not fit on a full disk. The copy does not help a segment in which more batches follow a
// failed sync: peers repair that corruption once it appears.
//
// See Rebello et al., 2020: https://www.usenix.org/conference/atc20/presentation/rebello

import { invariant } from "@raftkv/core";
import type { HardState } from "@raftkv/core/raft";
import {
  type ChecksumSeed,
  FRAME_HEADER_BYTES,
  FRAME_TYPES,
  FrameWriter,
  readFrame,
} from "../wal/frame.ts";
import { addBatchCommitRecord } from "../wal/record.ts";
import type { PlannedSegment } from "./recovery_plan.ts";
import { encodeSegmentStart, segmentName } from "../wal/segment.ts";
import { type ActiveSegment, writeSegment } from "../wal/segment_files.ts";
import { type LastBatch, scanSegment, type SegmentScan } from "../wal/segment_scan.ts";
import type { Directory } from "../vfs/vfs.ts";

/** The result of rewriting the end of the log to a new file at a start. */
export interface RewrittenTail {
  /** The segment to which new batches are appended. */
  readonly active: ActiveSegment;
  /**
   * The scan of the active segment if only the last batch was moved there, so that the old segment
   * stays in the log without that batch. Null if the active segment has the old segment's name.
   */
  readonly moved: SegmentScan | null;
}

/**
 * Rewrites the end of the log to a new file, so that it is certainly durable. Copies the whole
 * newest segment, or moves only its last batch to a new segment if the segment is large and has no
 * corrupt ranges.
 *
 * @param options `hardState` is the last durable term and vote. The segment counts as large if more
 *   than `copiedBytesMax` bytes precede its last batch.
 * @throws {NoSpaceError} if the disk is full; the log is unchanged then
 */
export async function rewriteTail(
  directory: Directory,
  { segment, hardState, copiedBytesMax }: {
    readonly segment: PlannedSegment;
    readonly hardState: HardState;
    readonly copiedBytesMax: number;
  },
): Promise<RewrittenTail> {
  const { name, scan } = segment;
  const { lastBatch, startBytes, corruptRanges } = scan;
  const isTooLargeToCopy = lastBatch !== null &&
    lastBatch.begin.offsetBytes - startBytes > copiedBytesMax;
  // Corrupt entries are identified by the records after them, so a segment with any is not split.
  const isSplit = isTooLargeToCopy && corruptRanges.length === 0;
  const fromBytes = isSplit ? lastBatch.begin.offsetBytes : 0;
  const bytes = new Uint8Array(scan.end.offsetBytes - fromBytes);
  const file = await directory.open(name, "write");
  try {
    // Free the preallocated zeros after the last batch, since the copy may need their space.
    if (await file.sizeBytes() > scan.end.offsetBytes) await file.truncate(scan.end.offsetBytes);
    await file.readAt(fromBytes, bytes);
  } finally {
    // Without POSIX renames, the copy could not replace an open file.
    file.close();
  }
  if (isSplit) return await moveLastBatch(directory, bytes, { scan, lastBatch, hardState });
  const { salt, end, header: { sequence, previous } } = scan;
  const copy = await writeSegment(directory, { name, bytes });
  const active = { name, sequence, previous, file: copy, salt, startBytes, end };
  return { active, moved: null };
}

/** Creates the next segment, which starts with the last batch of this one. */
async function moveLastBatch(
  directory: Directory,
  batch: Uint8Array,
  { scan, lastBatch, hardState }: {
    readonly scan: SegmentScan;
    readonly lastBatch: LastBatch;
    readonly hardState: HardState;
  },
): Promise<RewrittenTail> {
  const { begin, previous } = lastBatch;
  const sequence = scan.header.sequence + 1;
  const start = encodeSegmentStart({
    identity: scan.header.identity,
    sequence,
    startsAnew: false,
    previous,
    previousEnd: begin,
    stateVersion: scan.header.stateVersion,
  }, hardState);
  const startBytes = start.bytes.length;
  const frames = new FrameWriter();
  frames.reset(start.link);
  copyBatchRecordsExceptCommit(frames, batch, { salt: scan.salt, checksum: begin.checksum });
  addBatchCommitRecord(frames, { durableBytes: startBytes, last: scan.last });
  const bytes = new Uint8Array(startBytes + frames.bytes.length);
  bytes.set(start.bytes);
  bytes.set(frames.bytes, startBytes);
  const name = segmentName(sequence, previous);
  const next = await writeSegment(directory, { name, bytes });
  const end = { offsetBytes: bytes.length, checksum: frames.checksum };
  const active = { name, sequence, previous, file: next, salt: start.link.salt, startBytes, end };
  return { active, moved: scanSegment(bytes) as SegmentScan };
}

/** Copies the records of a batch without its commit. */
function copyBatchRecordsExceptCommit(
  frames: FrameWriter,
  batch: Uint8Array,
  before: ChecksumSeed,
): void {
  let link = before;
  for (let offsetBytes = 0;;) {
    const frame = readFrame(batch, { offsetBytes, link });
    invariant(typeof frame !== "string", "the last batch is still valid", () => ({ frame }));
    if (frame.type === FRAME_TYPES.commit) return;
    frames.begin(frame.type);
    frames.body.raw(frame.content.subarray(FRAME_HEADER_BYTES));
    frames.end();
    offsetBytes = frame.endBytes;
    link = { ...link, checksum: frame.checksum };
  }
}
