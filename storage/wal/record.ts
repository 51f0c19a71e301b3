// The records of the log, and their batches.
//
// ```text
// hard state  as in core/codec/entry_codec.ts
// entry       term of the entry before it varint, then the entry as in core/codec/entry_codec.ts
// commit      durable offset u64, last index u64, last term u64
// seal        empty
// repair      as entry
// ```
//
// A batch is any number of records and the commit that ends it. Incomplete batches have no effect.
// The commit's durable offset is the end of the previous batch, which was synced before this one
// was written. So a valid commit proves that invalid bytes before this offset are corruption and
// not a torn write, so they are never truncated.
//
// An entry whose index is not after the last one replaces that entry and all after it. A repair is
// a copy of a corrupt entry and replaces only that one.

import {
  type ByteReader,
  DecodeError,
  readEntry,
  readHardState,
  writeEntry,
  writeHardState,
} from "@raftkv/core/codec";
import type { Entry, HardState, LogIndex, LogPosition, Term } from "@raftkv/core/raft";
import {
  bodyReaderOf,
  type Frame,
  FRAME_OVERHEAD_BYTES,
  FRAME_TYPES,
  type FrameWriter,
} from "./frame.ts";

/** The record that closes a batch in the log file. It has nothing to do with Raft's commit index. */
export interface Commit {
  /**
   * Offset in the segment where the previous batch ends. All bytes before it were synced before
   * this batch was written.
   */
  readonly durableBytes: number;
  /** Position of the last entry after this batch. */
  readonly last: LogPosition;
}

/** A record of the log. */
export type LogRecord =
  | { readonly kind: "hard_state"; readonly hardState: HardState }
  | { readonly kind: "entry" | "repair"; readonly entry: Entry; readonly previousTerm: Term }
  | { readonly kind: "commit"; readonly commit: Commit }
  | { readonly kind: "seal" };

/** Adds a hard state to the batch. */
export function addHardState(frames: FrameWriter, hardState: HardState): void {
  frames.begin(FRAME_TYPES.hardState);
  writeHardState(frames.body, hardState);
  frames.end();
}

/** Adds contiguous entries, the first of which follows an entry of `previousTerm`. */
export function addEntries(
  frames: FrameWriter,
  { entries, previousTerm }: { readonly entries: readonly Entry[]; readonly previousTerm: Term },
): void {
  let previous = previousTerm;
  for (const entry of entries) {
    addEntry(frames, { type: FRAME_TYPES.entry, entry, previousTerm: previous });
    previous = entry.term;
  }
}

/** Adds a repair record: an intact copy of an entry whose original record is corrupt. */
export function addRepairedEntryRecord(
  frames: FrameWriter,
  { entry, previousTerm }: { readonly entry: Entry; readonly previousTerm: Term },
): void {
  addEntry(frames, { type: FRAME_TYPES.repair, entry, previousTerm });
}

function addEntry(
  frames: FrameWriter,
  { type, entry, previousTerm }: {
    readonly type: number;
    readonly entry: Entry;
    readonly previousTerm: Term;
  },
): void {
  frames.begin(type);
  frames.body.varint(previousTerm);
  writeEntry(frames.body, entry);
  frames.end();
}

/** Adds the commit record, which ends the batch. */
export function addBatchCommitRecord(frames: FrameWriter, commit: Commit): void {
  frames.begin(FRAME_TYPES.commit);
  frames.body.u64(commit.durableBytes);
  frames.body.u64(commit.last.index);
  frames.body.u64(commit.last.term);
  frames.end();
}

/** Adds the seal record, which marks the segment as complete and says that another one follows. */
export function addSegmentSealRecord(frames: FrameWriter): void {
  frames.begin(FRAME_TYPES.seal);
  frames.end();
}

/** Decodes the record of a valid frame, or returns why it cannot. */
export function decodeRecord(frame: Frame): LogRecord | string {
  const reader = bodyReaderOf(frame);
  try {
    const record = readRecord(frame.type, reader);
    reader.end();
    return record;
  } catch (error) {
    if (error instanceof DecodeError) return error.reason;
    throw error;
  }
}

/**
 * Size of the body of a commit record. Recovery looks for this length to find commits after corrupt
 * bytes.
 */
export const COMMIT_BODY_BYTES = 24;

/** Size of the frame of a commit. */
export const COMMIT_FRAME_BYTES: number = FRAME_OVERHEAD_BYTES + COMMIT_BODY_BYTES;

function readRecord(type: number, reader: ByteReader): LogRecord {
  switch (type) {
    case FRAME_TYPES.hardState:
      return { kind: "hard_state", hardState: readHardState(reader) };
    case FRAME_TYPES.entry:
    case FRAME_TYPES.repair: {
      const previousTerm = reader.varint() as Term;
      const kind = type === FRAME_TYPES.entry ? "entry" : "repair";
      return { kind, previousTerm, entry: readEntry(reader) };
    }
    case FRAME_TYPES.commit: {
      const durableBytes = reader.u64();
      const last = { index: reader.u64() as LogIndex, term: reader.u64() as Term };
      return { kind: "commit", commit: { durableBytes, last } };
    }
    case FRAME_TYPES.seal:
      return { kind: "seal" };
    default:
      return reader.fail(`Record is of unknown type ${type}`);
  }
}
