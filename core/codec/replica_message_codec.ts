/**
 * The encoding of messages outside of the consensus protocol, with the fields in the order in which
 * `core/raft/message.ts` declares them.
 *
 * @module
 */

import { unreachable } from "../assert.ts";
import type {
  ForwardResult,
  NodeStatus,
  ReadIndex,
  ReadProof,
  ReplicaMessage,
  Role,
  StateHash,
  WriteTimes,
} from "../raft/message.ts";
import type {
  EntriesRequest,
  EntriesResponse,
  RepairSnapshotChunk,
  SnapshotOffset,
} from "../raft/repair_message.ts";
import type { BackupReport, HostReport, MachineReport } from "../raft/report_message.ts";
import type { ByteReader } from "./byte_reader.ts";
import type { ByteWriter } from "./byte_writer.ts";
import { ENTRY_BYTES_MIN, readEntry, writeEntry } from "./entry_codec.ts";
import {
  readLogIndex,
  readLogPosition,
  readNodeId,
  readNodeIdOrNull,
  readTerm,
  writeLogPosition,
  writeNodeIdOrNull,
} from "./ids_codec.ts";
import {
  PROPOSAL_FAILURES,
  readAdminRequest,
  readAdminResult,
  writeAdminRequest,
  writeAdminResult,
} from "./admin_codec.ts";
import { readSnapshotChunk, writeSnapshotChunk } from "./snapshot_codec.ts";
import { EnumCodec } from "./enum_codec.ts";

/** Messages without a request id. */
type MessageWithoutId =
  | StateHash
  | EntriesRequest
  | EntriesResponse
  | RepairSnapshotChunk
  | BackupReport
  | HostReport
  | MachineReport;

/** Writes the fields of a message, without its type. */
export function writeReplicaMessage(writer: ByteWriter, message: ReplicaMessage): void {
  switch (message.type) {
    case "state_hash":
      writer.varint(message.index);
      writer.text(message.hash);
      return writer.flag(message.asks);
    case "entries_request":
      writer.list(message.positions, (position) => writeLogPosition(writer, position));
      return writeSnapshotOffset(writer, message.snapshot);
    case "entries_response":
      return writer.list(message.entries, (entry) => writeEntry(writer, entry));
    case "snapshot_supply":
      return writeSnapshotChunk(writer, message.chunk);
    case "backup_report":
      return writeBackupReport(writer, message);
    case "host_report":
      return writer.text(message.host);
    case "machine_report":
      return writer.varint(message.versionMax);
    default:
      return writeServiceMessage(writer, message);
  }
}

function writeBackupReport(writer: ByteWriter, { intervalMs, last, failure }: BackupReport): void {
  writer.varint(intervalMs);
  writer.flag(last !== null);
  if (last !== null) {
    writer.varint(last.ageMs);
    writer.varint(last.revision);
  }
  writer.flag(failure !== null);
  if (failure !== null) writer.text(failure);
}

function writeSnapshotOffset(writer: ByteWriter, part: SnapshotOffset | null): void {
  writer.flag(part !== null);
  if (part === null) return;
  writer.varint(part.index);
  writer.varint(part.offsetBytes);
}

function writeServiceMessage(
  writer: ByteWriter,
  message: Exclude<ReplicaMessage, MessageWithoutId>,
): void {
  writer.varint(message.requestId);
  switch (message.type) {
    case "forward_request":
      writer.varint(message.sender);
      writer.varint(message.term);
      writer.flag(message.isTraced);
      return writer.bytes(message.payload);
    case "forward_response":
      writer.varint(message.sender);
      return writeForwardResult(writer, message.end);
    case "order_request":
      writer.varint(message.sender);
      writer.varint(message.term);
      return writeAdminRequest(writer, message.order);
    case "order_response":
      writer.varint(message.sender);
      return writeAdminResult(writer, message.end);
    case "read_index_request":
      return writer.flag(message.lease);
    case "status_request":
    case "report_request":
      return;
    case "report_response":
      writer.varint(message.stateVersion);
      writer.varint(message.timeMs);
      return writer.varint(message.quotaBytes);
    case "read_index_response":
      if (message.granted === null) return writer.u8(NOT_GRANTED);
      writer.u8(READ_PROOFS.tagOf(message.granted.proof));
      return writer.varint(message.granted.index);
    case "status_response":
      return writeNodeStatus(writer, message.status);
    default:
      return unreachable(message);
  }
}

/**
 * Reads the fields of a message of the given type.
 *
 * @throws {DecodeError} if they are not there
 */
export function readReplicaMessage(
  type: ReplicaMessage["type"],
  reader: ByteReader,
): ReplicaMessage {
  switch (type) {
    case "state_hash":
      return { type, index: readLogIndex(reader), hash: reader.text(), asks: reader.flag() };
    case "entries_request":
      return {
        type,
        positions: reader.list(POSITION_BYTES_MIN, readLogPosition),
        snapshot: reader.flag()
          ? { index: readLogIndex(reader), offsetBytes: reader.varint() }
          : null,
      };
    case "entries_response":
      return { type, entries: reader.list(ENTRY_BYTES_MIN, readEntry) };
    case "backup_report":
      return {
        type,
        intervalMs: reader.varint(),
        last: reader.flag() ? { ageMs: reader.varint(), revision: reader.varint() } : null,
        failure: reader.flag() ? reader.text() : null,
      };
    case "host_report":
      return { type, host: reader.text() };
    case "machine_report":
      return { type, versionMax: reader.varint() };
    case "snapshot_supply":
      return { type, chunk: readSnapshotChunk(reader) };
    default:
      return readServiceMessage(type, reader);
  }
}

function readServiceMessage(
  type: Exclude<ReplicaMessage, MessageWithoutId>["type"],
  reader: ByteReader,
): ReplicaMessage {
  const requestId = reader.varint();
  switch (type) {
    case "forward_request":
      return {
        type,
        requestId,
        sender: reader.varint(),
        term: readTerm(reader),
        isTraced: reader.flag(),
        payload: reader.bytes(),
      };
    case "forward_response":
      return { type, requestId, sender: reader.varint(), end: readForwardResult(reader) };
    case "order_request":
      return {
        type,
        requestId,
        sender: reader.varint(),
        term: readTerm(reader),
        order: readAdminRequest(reader),
      };
    case "order_response":
      return { type, requestId, sender: reader.varint(), end: readAdminResult(reader) };
    case "read_index_request":
      return { type, requestId, lease: reader.flag() };
    case "status_request":
    case "report_request":
      return { type, requestId };
    case "report_response":
      return {
        type,
        requestId,
        stateVersion: reader.varint(),
        timeMs: reader.varint(),
        quotaBytes: reader.varint(),
      };
    case "read_index_response":
      return { type, requestId, granted: readGranted(reader) };
    case "status_response":
      return { type, requestId, status: readNodeStatus(reader) };
    default:
      return unreachable(type);
  }
}

function readGranted(reader: ByteReader): ReadIndex | null {
  const tag = reader.u8();
  if (tag === NOT_GRANTED) return null;
  const proof = READ_PROOFS.nameOf(tag) ?? reader.fail("Proof is unknown");
  return { index: readLogIndex(reader), proof };
}

function writeForwardResult(writer: ByteWriter, end: ForwardResult): void {
  if (end.kind === "failed") return writer.u8(PROPOSAL_FAILURES.tagOf(end.reason));
  writer.u8(APPLIED);
  writer.varint(end.index);
  writer.bytes(end.result);
  writer.flag(end.times !== null);
  if (end.times !== null) writeWriteTimes(writer, end.times);
}

function readForwardResult(reader: ByteReader): ForwardResult {
  const tag = reader.u8();
  if (tag === APPLIED) {
    return {
      kind: "applied",
      index: readLogIndex(reader),
      result: reader.bytes(),
      times: reader.flag() ? readWriteTimes(reader) : null,
    };
  }
  return { kind: "failed", reason: PROPOSAL_FAILURES.nameOf(tag) ?? reader.fail("End is unknown") };
}

/** Writes times in whole microseconds. */
function writeWriteTimes(writer: ByteWriter, times: WriteTimes): void {
  writer.varint(Math.round(times.queueMs * 1_000));
  writer.varint(Math.round(times.quorumMs * 1_000));
  writer.flag(times.fsyncMs !== null);
  if (times.fsyncMs !== null) writer.varint(Math.round(times.fsyncMs * 1_000));
  writer.list(times.peers, ({ id, ackMs }) => {
    writer.text(id);
    writer.varint(Math.round(ackMs * 1_000));
  });
}

function readWriteTimes(reader: ByteReader): WriteTimes {
  const queueMs = reader.varint() / 1_000;
  const quorumMs = reader.varint() / 1_000;
  const fsyncMs = reader.flag() ? reader.varint() / 1_000 : null;
  const peers = reader.list(3, () => ({ id: readNodeId(reader), ackMs: reader.varint() / 1_000 }));
  return { queueMs, fsyncMs, quorumMs, peers };
}

function writeNodeStatus(writer: ByteWriter, status: NodeStatus): void {
  writer.text(status.id);
  writer.u8(ROLES.tagOf(status.role));
  writer.varint(status.term);
  writeNodeIdOrNull(writer, status.leaderId);
  writer.varint(status.lastIndex);
  writer.varint(status.commitIndex);
  writer.varint(status.appliedIndex);
  writer.varint(status.snapshotIndex);
  writer.varint(status.revision);
}

function readNodeStatus(reader: ByteReader): NodeStatus {
  return {
    id: readNodeId(reader),
    role: ROLES.nameOf(reader.u8()) ?? reader.fail("Role is unknown"),
    term: readTerm(reader),
    leaderId: readNodeIdOrNull(reader),
    lastIndex: readLogIndex(reader),
    commitIndex: readLogIndex(reader),
    appliedIndex: readLogIndex(reader),
    snapshotIndex: readLogIndex(reader),
    revision: reader.varint(),
  };
}

/** No position takes fewer bytes than this. */
const POSITION_BYTES_MIN = 2;

/** First byte of the result of an applied command. Otherwise it is the tag of a failure. */
const APPLIED = 0;

/** First byte of a read index response without an index: else the tag of a proof. */
const NOT_GRANTED = 0;

const READ_PROOFS = new EnumCodec<ReadProof>({ quorum: 1, lease: 2 });

const ROLES = new EnumCodec<Role>({
  follower: 1,
  pre_candidate: 2,
  candidate: 3,
  leader: 4,
  learner: 5,
});
