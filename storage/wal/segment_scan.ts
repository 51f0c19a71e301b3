// Scans the bytes of a segment for its entries, and for the place and kind of any corruption.
// recovery_rules.ts decides what to do about the corruption.

import type { CorruptEntry, HardState, LogPosition, Term } from "@raftkv/core/raft";
import {
  type Frame,
  frameEndAt,
  type FramePosition,
  readFrame,
  readFrameWithCorruptChecksum,
  readU32,
} from "./frame.ts";
import {
  deduceEntriesLostInGap,
  findCommitRecordsFrom,
  findUnreadableGap,
  type UnreadableGap,
} from "./corrupt_range.ts";
import { type Commit, decodeRecord, type LogRecord } from "./record.ts";
import type { Extent } from "./entry_locations.ts";
import { detachedFromSegment, EntryRun, type ScannedRepair } from "./entry_run.ts";
import { parseSegmentHeader, type SegmentHeader } from "./segment.ts";

/**
 * A corrupt byte range of a segment that the scan could skip, such as one that a complete batch
 * follows.
 */
interface CorruptRange {
  /** Offset in the segment at which the range begins. The corrupt bytes may be anywhere in it. */
  readonly offsetBytes: number;
  /** Offset right after the corrupt range. */
  readonly endBytes: number;
  /** What is wrong with the data, such as "Checksum does not match". */
  readonly reason: string;
  /** Index and term of each entry that was lost in this range. */
  readonly lost: readonly LogPosition[];
}

/** Invalid bytes at which the scan of a segment had to stop: a torn write, or corruption. */
interface Damage {
  /** Offset of the first invalid frame. */
  readonly offsetBytes: number;
  /** What is wrong with the data, such as "Checksum does not match". */
  readonly reason: string;
  /**
   * Whether an interrupted write could have caused it. False if a later commit record proves that
   * the bytes were durable, if a misplaced record has a valid checksum, or if the bytes are in the
   * first batch or after the seal.
   */
  readonly couldBeTorn: boolean;
}

/** The last complete batch of a segment. */
export interface LastBatch {
  /** Where the batch starts in the segment. */
  readonly begin: FramePosition;
  /** Index and term of the last log entry before the batch. */
  readonly previous: LogPosition;
  /** Whether the batch has no records apart from its commit. */
  readonly isEmpty: boolean;
}

/** The scanned content of a segment whose header and first batch are readable. */
export interface SegmentScan {
  readonly kind: "scanned";
  readonly header: SegmentHeader;
  /** The checksum of the segment's header, which is mixed into the checksum of every frame. */
  readonly salt: number;
  /** The entries of all complete batches. A new run begins where entries overwrite earlier ones. */
  readonly runs: readonly EntryRun[];
  /**
   * The entries in repair records: intact copies of corrupt entries of this or an earlier segment.
   */
  readonly repairs: readonly ScannedRepair[];
  /** The corrupt ranges that the scan skipped. Corruption that stopped the scan is in `damage`. */
  readonly corruptRanges: readonly CorruptRange[];
  /**
   * The last term and vote in a complete batch; null if a later vote may have been in corrupt
   * bytes.
   */
  readonly hardState: HardState | null;
  /** Position of the last entry in a complete batch. */
  readonly last: LogPosition;
  /** Offset after the first batch. */
  readonly startBytes: number;
  /** End of the last complete batch, without the seal. */
  readonly end: FramePosition;
  /**
   * The last complete batch, not counting the seal; null if that is the segment's first batch.
   * Without a seal it may not be durable, since no later batch confirms it.
   */
  readonly lastBatch: LastBatch | null;
  /** Whether the segment ends with a seal record, which says that another segment follows. */
  readonly isSealed: boolean;
  /** The torn write or corruption after the last complete batch; null if there is none. */
  readonly damage: Damage | null;
}

/** Result of scanning a segment. */
export type SegmentScanResult =
  | SegmentScan
  | { readonly kind: "newer"; readonly version: number }
  | { readonly kind: "unreadable"; readonly offsetBytes: number; readonly reason: string };

/** Scans a segment. The result shares no memory with `bytes`. */
export function scanSegment(bytes: Uint8Array): SegmentScanResult {
  const header = parseSegmentHeader(bytes);
  if (header.kind === "newer") return header;
  if (header.kind === "damaged") return { ...header, kind: "unreadable" };
  const start: FramePosition = { offsetBytes: header.sizeBytes, checksum: header.checksum };
  const scanner = new SegmentScanner(bytes, header.fields, start);
  const damage = scanner.run();
  const { startBytes } = scanner;
  if (startBytes === null) {
    const { offsetBytes, reason } = damage ?? { ...start, reason: "Segment has no hard state" };
    return { kind: "unreadable", offsetBytes, reason };
  }
  return {
    kind: "scanned",
    header: header.fields,
    salt: header.checksum,
    runs: scanner.runs,
    repairs: scanner.repairs,
    corruptRanges: scanner.corruptRanges,
    hardState: scanner.hardState,
    last: scanner.last,
    startBytes,
    end: scanner.end,
    lastBatch: scanner.lastBatch,
    isSealed: scanner.isSealed,
    damage,
  };
}

/**
 * Part of the batch being scanned: a record, or entries that were lost in a corrupt range.
 */
type RecordOrLostEntries =
  | Exclude<LogRecord, EntryRecord>
  | EntryRecord & { readonly extent: Extent; readonly isChained: boolean }
  | { readonly kind: "lost"; readonly entries: readonly CorruptEntry[] };

type EntryRecord = Extract<LogRecord, { readonly kind: "entry" | "repair" }>;

/**
 * A corrupt range whose lost entries are not identified yet, because the record after it is unread.
 */
interface UnresolvedGap {
  readonly gap: UnreadableGap;
  readonly reason: string;
  /** Index and term of the last entry before the gap. */
  readonly before: LogPosition;
  /** Whether the gap lies within one batch, after an entry of that batch. */
  readonly isContiguous: boolean;
  /**
   * Whether the gap lies within one batch, after a record of that batch. If so, the gap cannot have
   * held a vote, which is always the first record of a batch.
   */
  readonly isWithinBatch: boolean;
}

class SegmentScanner {
  runs: EntryRun[] = [];
  repairs: ScannedRepair[] = [];
  corruptRanges: CorruptRange[] = [];
  /** The last term and vote so far; null if they may have been in corrupt bytes. */
  hardState: HardState | null = null;
  last: LogPosition;
  end: FramePosition;
  lastBatch: LastBatch | null = null;
  isSealed = false;
  /** Offset after the first batch, once it is read. */
  startBytes: number | null = null;

  readonly #bytes: Uint8Array;
  readonly #salt: number;
  #at: FramePosition;
  #batch: RecordOrLostEntries[] = [];
  #batchLast: LogPosition;
  #gap: UnresolvedGap | null = null;
  /** Whether no gap lies between the last entry and the next frame. */
  #isChained = true;

  constructor(bytes: Uint8Array, header: SegmentHeader, start: FramePosition) {
    this.#bytes = bytes;
    this.#salt = start.checksum;
    this.#at = start;
    this.end = start;
    this.last = header.previous;
    this.#batchLast = header.previous;
  }

  /** Reads all batches. Returns the torn write or corruption that stopped the scan, or null. */
  run(): Damage | null {
    while (this.#at.offsetBytes < this.#bytes.length) {
      if (this.#hasOnlyPadding()) return null;
      if (this.isSealed) return this.#skipPadding();
      const frame = readFrame(this.#bytes, this.#nextFrame);
      const damage = typeof frame === "string" ? this.#skipCorruptBytes(frame) : this.#read(frame);
      if (damage !== null) return damage;
    }
    return this.#batch.length === 0 ? null : this.#invalidTail("Batch is truncated");
  }

  /** Whether only zeros follow the last batch. */
  #hasOnlyPadding(): boolean {
    return this.#batch.length === 0 &&
      nextNonZeroOffset(this.#bytes, this.#at.offsetBytes) === null;
  }

  /**
   * Handles bytes after the seal that are not all zeros. Random corruption there is harmless and
   * only recorded, but a valid frame contradicts the seal and stops the scan.
   */
  #skipPadding(): Damage | null {
    const bytes = this.#bytes;
    const reason = "Unexpected data after the end of the segment";
    const [commit] = findCommitRecordsFrom(bytes, {
      offsetBytes: this.#at.offsetBytes,
      salt: this.#salt,
    });
    const isWritten = commit !== undefined || typeof readFrame(bytes, this.#nextFrame) !== "string";
    if (isWritten) return this.#corruption(reason);
    const offsetBytes = nextNonZeroOffset(bytes, this.#at.offsetBytes)!;
    this.corruptRanges.push({ offsetBytes, endBytes: bytes.length, reason, lost: [] });
    return null;
  }

  get #nextFrame() {
    const { offsetBytes, checksum } = this.#at;
    return { offsetBytes, link: { salt: this.#salt, checksum } };
  }

  /** @param provenBytes The end of the bytes that prove the frame intact. */
  #read(frame: Frame, provenBytes = frame.endBytes): Damage | null {
    const record = decodeRecord(frame);
    if (typeof record === "string") return this.#corruption(record);
    const fault = this.#acceptRecord(record, provenBytes);
    if (fault !== null) return this.#corruption(fault);
    this.#at = { offsetBytes: frame.endBytes, checksum: frame.checksum };
    if (record.kind === "commit") this.#closeBatch();
    return null;
  }

  /**
   * Checks that a record is consistent with those before it, and adds it to the current batch
   * unless it is the commit. Returns the inconsistency, or null.
   */
  #acceptRecord(record: LogRecord, endBytes: number): string | null {
    if (record.kind === "commit") {
      return this.#identifyLostEntries(record.commit.last) ?? this.#checkCommit(record.commit);
    }
    if (record.kind === "entry") {
      const { entry, previousTerm } = record;
      const index = (entry.index - 1) as LogPosition["index"];
      const fault = this.#identifyLostEntries({ index, term: previousTerm });
      if (fault !== null) return fault;
      if (entry.index > this.#batchLast.index + 1) return "Entries are missing before this one";
      if (entry.term < previousTerm) return "Entry has an older term than the one before it";
      const follows = entry.index === this.#batchLast.index + 1;
      if (follows && previousTerm !== this.#batchLast.term) {
        return "Entry does not follow the one before it";
      }
      this.#batchLast = { index: entry.index, term: entry.term };
    }
    if ("entry" in record) {
      const extent = { first: record.entry.index, count: 1, ...this.#nextFrame, endBytes };
      this.#batch.push(Object.assign(record, { extent, isChained: this.#isChained }));
      this.#isChained ||= record.kind === "entry";
    } else this.#batch.push(record);
    return null;
  }

  #checkCommit(commit: Commit): string | null {
    const { index, term } = commit.last;
    if (commit.durableBytes !== this.end.offsetBytes) return "Commit has the wrong offset";
    if (index !== this.#batchLast.index || term !== this.#batchLast.term) {
      return "Commit belongs to another batch";
    }
    return null;
  }

  #closeBatch(): void {
    const batch = { begin: this.end, previous: this.last, isEmpty: this.#batch.length === 0 };
    this.#storeBatch();
    if (!this.isSealed) {
      this.lastBatch = this.startBytes === null ? null : batch;
      this.end = this.#at;
    }
    this.startBytes ??= this.#at.offsetBytes;
  }

  #storeBatch(): void {
    for (const item of this.#batch) {
      if (item.kind === "hard_state") this.hardState = item.hardState;
      if (item.kind === "seal") this.isSealed = true;
      if (item.kind === "repair") {
        this.repairs.push({ entry: detachedFromSegment(item.entry), extent: item.extent });
      }
      if (item.kind === "entry") {
        this.#advanceTo(item.entry, item.previousTerm).add(item.entry, item);
      }
      if (item.kind === "lost") {
        for (const entry of item.entries) this.#advanceTo(entry, null).addCorrupt(entry);
      }
    }
    this.#batch = [];
  }

  /**
   * Makes a position the last of the log, and returns the run to which the caller must add its
   * entry. An entry that does not follow the previous one begins a new run.
   */
  #advanceTo({ index, term }: LogPosition, previousTerm: Term | null): EntryRun {
    const { last, runs } = this;
    this.last = { index, term };
    if (index !== last.index + 1) runs.push(new EntryRun(index, previousTerm));
    else if (runs.length === 0) runs.push(new EntryRun(index, previousTerm ?? last.term));
    return runs.at(-1)!;
  }

  /** Skips invalid bytes if a later commit proves that they were durable. */
  #skipCorruptBytes(reason: string): Damage | null {
    const { offsetBytes } = this.#at;
    const gap = this.#isKnownDurable()
      ? findUnreadableGap(this.#bytes, { offsetBytes, salt: this.#salt })
      : null;
    if (gap === null) return this.#invalidTail(reason);
    const intact = readFrameWithCorruptChecksum(this.#bytes, this.#nextFrame);
    if (intact !== null) {
      const { endBytes } = intact;
      this.corruptRanges.push({ offsetBytes: endBytes - 4, endBytes, reason, lost: [] });
      return this.#read(intact, frameEndAt(this.#bytes, endBytes));
    }
    this.#beginGap(gap, reason);
    return null;
  }

  #beginGap(gap: UnreadableGap, reason: string): void {
    const isWithinBatch = !gap.crossesBatches && this.#batch.length > 0;
    const isContiguous = isWithinBatch &&
      this.#batch.some(({ kind }) => kind === "entry" || kind === "lost");
    if (gap.crossesBatches) {
      // The commit record of this batch is lost, but a later one proves that the batch was durable.
      this.#storeBatch();
      this.end = { offsetBytes: gap.batchStartBytes, checksum: 0 };
    }
    const { endBytes } = gap;
    this.#at = { offsetBytes: endBytes, checksum: readU32(this.#bytes, endBytes - 4) };
    this.#isChained = false;
    const open = this.#gap;
    // Two gaps without an identifying record between them count as one.
    this.#gap = open === null
      ? { gap, reason, before: this.#batchLast, isContiguous, isWithinBatch }
      : {
        ...open,
        gap: { ...gap, offsetBytes: open.gap.offsetBytes, entryFrames: null },
        isContiguous: open.isContiguous && isContiguous,
        isWithinBatch: open.isWithinBatch && isWithinBatch,
      };
  }

  /**
   * Identifies the entries that were lost in the pending gap, if there is one. `target` is the
   * entry that the record after the gap names as its predecessor. Returns an error text if that is
   * impossible.
   */
  #identifyLostEntries(target: LogPosition): string | null {
    const open = this.#gap;
    if (open === null) return null;
    const { gap, reason } = open;
    const lost = deduceEntriesLostInGap(gap, { ...open, target });
    if (lost === null) return `${reason}, and its entries cannot be identified`;
    this.#gap = null;
    const { offsetBytes, endBytes } = gap;
    this.corruptRanges.push({ offsetBytes, endBytes, reason, lost });
    const last = lost.at(-1);
    if (last !== undefined) {
      this.#batch.push({ kind: "lost", entries: lost });
      this.#batchLast = { index: last.index, term: last.term };
    }
    // A later hard state, even in the same batch, replaces any that the gap held.
    const heldVote = !open.isWithinBatch && gap.entryFrames !== lost.length;
    if (heldVote && !this.#batch.some(({ kind }) => kind === "hard_state")) this.hardState = null;
    return null;
  }

  /**
   * Describes corruption that no crash explains, such as a misplaced record with a valid checksum.
   */
  #corruption(reason: string): Damage {
    const { offsetBytes } = this.#gap?.gap ?? this.#at;
    return { offsetBytes, reason, couldBeTorn: false };
  }

  /** Describes invalid bytes that end the scan, and decides whether they could be a torn write. */
  #invalidTail(reason: string): Damage {
    if (this.#gap !== null) return this.#corruption(`${reason}, and no intact record follows`);
    const { offsetBytes } = this.#at;
    // Nothing is written after a seal, and the first batch is durable before the file gets its
    // name.
    const couldBeTorn = this.startBytes !== null && !this.isSealed;
    return { offsetBytes, reason, couldBeTorn };
  }

  /** Whether a later commit proves that the current batch was durable. */
  #isKnownDurable(): boolean {
    const place = { offsetBytes: this.#at.offsetBytes, salt: this.#salt };
    return findCommitRecordsFrom(this.#bytes, place).some(({ durableBytes }) =>
      durableBytes > this.end.offsetBytes
    );
  }
}

/** Returns the offset of the next byte that is not zero, or null. No frame begins with a zero. */
function nextNonZeroOffset(bytes: Uint8Array, offsetBytes: number): number | null {
  for (let at = offsetBytes; at < bytes.length; at++) if (bytes[at] !== 0) return at;
  return null;
}
