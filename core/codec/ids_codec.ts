// The encoding of terms, indexes and node ids.

import type { LogIndex, LogPosition, NodeId, ReadRound, Term } from "../raft/ids.ts";
import type { ByteReader } from "./byte_reader.ts";
import type { ByteWriter } from "./byte_writer.ts";

/** Reads a term. */
export function readTerm(reader: ByteReader): Term {
  return reader.varint() as Term;
}

/** Reads a log index. */
export function readLogIndex(reader: ByteReader): LogIndex {
  return reader.varint() as LogIndex;
}

/** Reads the number of a heartbeat round, with which a leader confirms linearizable reads. */
export function readRound(reader: ByteReader): ReadRound {
  return reader.varint() as ReadRound;
}

/** Reads a node's id, which is never empty. */
export function readNodeId(reader: ByteReader): NodeId {
  const id = reader.text();
  if (id === "") reader.fail("Node id is empty");
  return id as NodeId;
}

/** Writes a node's id, or empty text for null. */
export function writeNodeIdOrNull(writer: ByteWriter, id: NodeId | null): void {
  writer.text(id ?? "");
}

/** Reads a node's id, or null from empty text. */
export function readNodeIdOrNull(reader: ByteReader): NodeId | null {
  const id = reader.text();
  return id === "" ? null : id as NodeId;
}

/** Writes a log position: an index and its term. */
export function writeLogPosition(writer: ByteWriter, position: LogPosition): void {
  writer.varint(position.index);
  writer.varint(position.term);
}

/** Reads a log position: an index and its term. Fails if only one of the two is 0. */
export function readLogPosition(reader: ByteReader): LogPosition {
  const index = readLogIndex(reader);
  const term = readTerm(reader);
  if ((index === 0) !== (term === 0)) reader.fail("Index and term must both be 0, or neither");
  return { index, term };
}
