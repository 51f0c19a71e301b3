// Name, header and first batch of a segment file.
//
// ```text
// envelope of file_header.ts, magic "RaftKVwl", with these fields:
// cluster id         text
// node id            text
// sequence           u64   one more than that of the segment before it
// starts anew        flag  the log before it is void: a received snapshot took its place
// previous index     u64   the last entry of the log before this segment
// previous term      u64
// previous end       u64   where the segment before it ends, without its seal; 0 if it starts anew
// previous checksum  u32   the checksum there
// ```
//
// The first batch holds the hard state, because older segments are removed. The file gets its name
// when header and first batch are durable, so a segment always has both.

import type { ByteReader } from "@raftkv/core/codec";
import { STATE_VERSIONS } from "@raftkv/core/kv";
import type { HardState, LogIndex, LogPosition, NodeId, Term } from "@raftkv/core/raft";
import {
  encodeFileHeader,
  FORMAT_VERSION,
  type ParsedHeader,
  parseFileHeader,
} from "./file_header.ts";
import { type ChecksumSeed, type FramePosition, FrameWriter, readU32 } from "./frame.ts";
import type { NodeIdentity } from "../identity.ts";
import { addBatchCommitRecord, addHardState } from "./record.ts";

/** Header of a segment. */
export interface SegmentHeader {
  /** The cluster and node that own the segment. */
  readonly identity: NodeIdentity;
  /** Sequence number, from 1. */
  readonly sequence: number;
  /**
   * Whether the segment starts a new log after a snapshot, so that all earlier segments are
   * obsolete.
   */
  readonly startsAnew: boolean;
  /** Where the log ended before this segment, whose entries may overwrite earlier ones. */
  readonly previous: LogPosition;
  /**
   * Where the previous segment ends, not counting its seal; `NO_PREVIOUS_SEGMENT_END` if this
   * segment starts a log.
   */
  readonly previousEnd: FramePosition;
  /**
   * The highest state machine version that the segment's entries may need; the first version by
   * default.
   */
  readonly stateVersion?: number | undefined;
}

/** The newest format version of a segment. */
export const SEGMENT_VERSION_MAX: number = STATE_VERSIONS.latest;

/**
 * Returns the format version to write in a segment's header. It equals the state machine version,
 * once `set_version` has raised that. All versions have the same layout; the number only makes
 * releases that would misread the entries refuse the file.
 */
export function segmentFormatVersionFor(stateVersion: number = STATE_VERSIONS.first): number {
  return stateVersion < STATE_VERSIONS.deadlines ? FORMAT_VERSION : stateVersion;
}

/** The value of `previousEnd` in a segment that does not continue another segment. */
export const NO_PREVIOUS_SEGMENT_END: FramePosition = { offsetBytes: 0, checksum: 0 };

/** The encoded bytes with which a new segment file begins. */
interface EncodedSegmentStart {
  /** Header and first batch. */
  readonly bytes: Uint8Array;
  /** The salt and checksum to which the frame after these bytes must be chained. */
  readonly link: ChecksumSeed;
}

/** Returns the name of a segment file. The first log index in the name is only for human readers. */
export function segmentName(sequence: number, previous: LogPosition): string {
  const firstIndex = String(previous.index + 1).padStart(INDEX_DIGITS, "0");
  return `wal-${String(sequence).padStart(SEQUENCE_DIGITS, "0")}-${firstIndex}.log`;
}

/**
 * Returns the sequence number in a segment's file name, or null if `name` is not that of a segment.
 */
export function parseSegmentSequence(name: string): number | null {
  const match = /^wal-(\d{10})-\d{16}\.log$/.exec(name);
  return match === null ? null : Number(match[1]);
}

/** Temporary file name of a new segment, until its first bytes are durable. */
export const UNFINISHED_SEGMENT_NAME = "wal.new";

/** Encodes the header of a new segment and its first batch, which holds the term and vote. */
export function encodeSegmentStart(
  header: SegmentHeader,
  hardState: HardState,
): EncodedSegmentStart {
  const headerBytes = encodeFileHeader(MAGIC, (writer) => {
    writer.text(header.identity.clusterId);
    writer.text(header.identity.nodeId);
    writer.u64(header.sequence);
    writer.flag(header.startsAnew);
    writer.u64(header.previous.index);
    writer.u64(header.previous.term);
    writer.u64(header.previousEnd.offsetBytes);
    writer.u32(header.previousEnd.checksum);
  }, { version: segmentFormatVersionFor(header.stateVersion) });
  const salt = saltOf(headerBytes);
  const frames = new FrameWriter();
  frames.reset({ salt, checksum: salt });
  addHardState(frames, hardState);
  addBatchCommitRecord(frames, { durableBytes: headerBytes.length, last: header.previous });
  const bytes = new Uint8Array(headerBytes.length + frames.bytes.length);
  bytes.set(headerBytes);
  bytes.set(frames.bytes, headerBytes.length);
  return { bytes, link: { salt, checksum: frames.checksum } };
}

/** Parses the header of a segment. */
export function parseSegmentHeader(bytes: Uint8Array): ParsedHeader<SegmentHeader> {
  return parseFileHeader(bytes, { magic: MAGIC, readFields, versions: READABLE_FORMAT_VERSIONS });
}

const MAGIC = "RaftKVwl";
const READABLE_FORMAT_VERSIONS = [
  ...new Set(Object.values(STATE_VERSIONS).map(segmentFormatVersionFor)),
];
const SEQUENCE_DIGITS = 10;
const INDEX_DIGITS = 16;

function readFields(reader: ByteReader, version: number): SegmentHeader {
  return {
    identity: { clusterId: reader.text(), nodeId: reader.text() as NodeId },
    sequence: reader.u64(),
    startsAnew: reader.flag(),
    previous: { index: reader.u64() as LogIndex, term: reader.u64() as Term },
    previousEnd: { offsetBytes: reader.u64(), checksum: reader.u32() },
    ...version === FORMAT_VERSION ? {} : { stateVersion: version },
  };
}

/** Returns the checksum in the last four bytes of the header. */
function saltOf(headerBytes: Uint8Array): number {
  return readU32(headerBytes, headerBytes.length - 4);
}
