// The encoding of log entries and the hard state, in messages and on disk.
//
// ```text
// entry       kind u8 (1 noop, 2 command, 3 configuration; plus 128 with a proposal), index varint,
//             term varint, timeMs varint, payload bytes, proposal if the kind says so
// proposal    sender varint, requestId varint
// hard state  term varint, votedFor text (empty: nobody)
// ```
//
// These encodings have no version byte: the enclosing message or file carries the version.

import type { Entry, EntryKind } from "../raft/entry.ts";
import type { HardState } from "../raft/persist.ts";
import type { ByteReader } from "./byte_reader.ts";
import type { ByteWriter } from "./byte_writer.ts";
import { readLogIndex, readNodeIdOrNull, readTerm, writeNodeIdOrNull } from "./ids_codec.ts";
import { EnumCodec } from "./enum_codec.ts";

/** Maximum size of an encoded log entry, not counting its payload and its proposal id. */
export const ENTRY_HEADER_BYTES_MAX: number = 1 + 4 * 8;

/** Minimum size of an encoded log entry. */
export const ENTRY_BYTES_MIN = 5;

/** Writes one entry. */
export function writeEntry(writer: ByteWriter, entry: Entry): void {
  const { proposal } = entry;
  writer.u8(ENTRY_KIND_TAGS.tagOf(entry.kind) | (proposal === undefined ? 0 : HAS_PROPOSAL_ID_BIT));
  writer.varint(entry.index);
  writer.varint(entry.term);
  writer.varint(entry.timeMs);
  writer.bytes(entry.payload);
  if (proposal === undefined) return;
  writer.varint(proposal.sender);
  writer.varint(proposal.requestId);
}

/**
 * Reads one entry, whose payload is a view of the reader's bytes.
 *
 * @throws {DecodeError} if the next bytes are not a valid entry
 */
export function readEntry(reader: ByteReader): Entry {
  const tag = reader.u8();
  const kind = ENTRY_KIND_TAGS.nameOf(tag & ~HAS_PROPOSAL_ID_BIT) ??
    reader.fail("Entry is of an unknown kind");
  const index = readLogIndex(reader);
  if (index === 0) reader.fail("Entry has index 0, but the log starts at 1");
  const term = readTerm(reader);
  if (term === 0) reader.fail("Entry has no term");
  const timeMs = reader.varint();
  const payload = reader.bytes();
  if (kind === "noop" && payload.length > 0) reader.fail("No-op carries a payload");
  if (tag < HAS_PROPOSAL_ID_BIT) return { index, term, kind, timeMs, payload };
  if (kind === "noop") reader.fail("No-op entry has a proposal id");
  const proposal = { sender: reader.varint(), requestId: reader.varint() };
  return { index, term, kind, timeMs, payload, proposal };
}

/** Writes term and vote. */
export function writeHardState(writer: ByteWriter, hardState: HardState): void {
  writer.varint(hardState.term);
  writeNodeIdOrNull(writer, hardState.votedFor);
}

/**
 * Reads term and vote.
 *
 * @throws {DecodeError} if the next bytes are not a valid term and vote
 */
export function readHardState(reader: ByteReader): HardState {
  const term = readTerm(reader);
  const votedFor = readNodeIdOrNull(reader);
  if (term === 0 && votedFor !== null) reader.fail("Hard state has a vote in term 0");
  return { term, votedFor };
}

/**
 * Set in an entry's kind byte if a proposal id follows. A release that does not know this bit
 * rejects the entry.
 */
const HAS_PROPOSAL_ID_BIT = 0x80;

const ENTRY_KIND_TAGS = new EnumCodec<EntryKind>({ noop: 1, command: 2, configuration: 3 });
