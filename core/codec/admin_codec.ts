/**
 * The encoding of operators' requests and their results, with the fields in the order in which
 * `core/raft/message.ts` and `core/raft/membership.ts` declare them.
 *
 * @module
 */

import { unreachable } from "../assert.ts";
import type { MembershipChange, MembershipRefusal } from "../raft/membership.ts";
import type {
  AdminRequest,
  AdminResult,
  ProposalFailure,
  TransferRefusal,
} from "../raft/message.ts";
import type { ByteReader } from "./byte_reader.ts";
import type { ByteWriter } from "./byte_writer.ts";
import { readConfiguration, writeConfiguration } from "./configuration_codec.ts";
import {
  readLogIndex,
  readNodeId,
  readNodeIdOrNull,
  readTerm,
  writeNodeIdOrNull,
} from "./ids_codec.ts";
import { EnumCodec } from "./enum_codec.ts";

/** Writes an operator's request. */
export function writeAdminRequest(writer: ByteWriter, request: AdminRequest): void {
  writer.u8(REQUESTS.tagOf(request.kind));
  switch (request.kind) {
    case "change_membership":
      writeChange(writer, request.change);
      writer.flag(request.expectedIndex !== null);
      if (request.expectedIndex !== null) writer.varint(request.expectedIndex);
      return;
    case "transfer_leadership":
      return writeNodeIdOrNull(writer, request.target);
    default:
      return unreachable(request);
  }
}

/**
 * Reads an operator's request.
 *
 * @throws {DecodeError} if there is none
 */
export function readAdminRequest(reader: ByteReader): AdminRequest {
  const kind = REQUESTS.nameOf(reader.u8()) ?? reader.fail("Order is unknown");
  switch (kind) {
    case "change_membership": {
      const change = readChange(reader);
      return { kind, change, expectedIndex: reader.flag() ? reader.varint() : null };
    }
    case "transfer_leadership":
      return { kind, target: readNodeIdOrNull(reader) };
    default:
      return unreachable(kind);
  }
}

/** Writes the result of an operator's request. */
export function writeAdminResult(writer: ByteWriter, end: AdminResult): void {
  writer.u8(RESULTS.tagOf(end.kind));
  switch (end.kind) {
    case "membership_changed":
      writer.varint(end.index);
      return writeConfiguration(writer, end.configuration);
    case "membership_refused":
      return writer.u8(MEMBERSHIP_REFUSALS.tagOf(end.reason));
    case "leadership_transferred":
      writer.text(end.leaderId);
      return writer.varint(end.term);
    case "transfer_refused":
      return writer.u8(TRANSFER_REFUSALS.tagOf(end.reason));
    case "failed":
      return writer.u8(PROPOSAL_FAILURES.tagOf(end.reason));
    default:
      return unreachable(end);
  }
}

/**
 * Reads the result of an operator's request.
 *
 * @throws {DecodeError} if there is none
 */
export function readAdminResult(reader: ByteReader): AdminResult {
  const kind = RESULTS.nameOf(reader.u8()) ?? reader.fail("End is unknown");
  const reasonOf = <Reason extends string>(tags: EnumCodec<Reason>) =>
    tags.nameOf(reader.u8()) ?? reader.fail("Reason is unknown");
  switch (kind) {
    case "membership_changed":
      return { kind, index: readLogIndex(reader), configuration: readConfiguration(reader) };
    case "membership_refused":
      return { kind, reason: reasonOf(MEMBERSHIP_REFUSALS) };
    case "leadership_transferred":
      return { kind, leaderId: readNodeId(reader), term: readTerm(reader) };
    case "transfer_refused":
      return { kind, reason: reasonOf(TRANSFER_REFUSALS) };
    case "failed":
      return { kind, reason: reasonOf(PROPOSAL_FAILURES) };
    default:
      return unreachable(kind);
  }
}

function writeChange(writer: ByteWriter, { add, remove, promote, move }: MembershipChange): void {
  writer.list(add, ({ id, url, votes, replaces }) => {
    writer.text(id);
    writer.text(url);
    writer.flag(votes);
    writeNodeIdOrNull(writer, replaces);
  });
  for (const ids of [remove, promote]) writer.list(ids, (id) => writer.text(id));
  writer.list(move, ({ id, url }) => {
    writer.text(id);
    writer.text(url);
  });
}

function readChange(reader: ByteReader): MembershipChange {
  const add = reader.list(1, () => ({
    id: readNodeId(reader),
    url: reader.text(),
    votes: reader.flag(),
    replaces: readNodeIdOrNull(reader),
  }));
  const remove = reader.list(1, readNodeId);
  const promote = reader.list(1, readNodeId);
  const move = reader.list(1, () => ({ id: readNodeId(reader), url: reader.text() }));
  return { add, remove, promote, move };
}

const REQUESTS = new EnumCodec<AdminRequest["kind"]>({
  change_membership: 1,
  transfer_leadership: 2,
});

const RESULTS = new EnumCodec<AdminResult["kind"]>({
  membership_changed: 1,
  membership_refused: 2,
  leadership_transferred: 3,
  transfer_refused: 4,
  failed: 5,
});

const MEMBERSHIP_REFUSALS = new EnumCodec<MembershipRefusal>({
  change_in_progress: 1,
  configuration_changed: 2,
  already_member: 3,
  unknown_member: 4,
  not_a_learner: 5,
  not_caught_up: 6,
  no_voter_left: 7,
  nothing_to_change: 8,
  voters_unreachable: 9,
});

/** The byte of each reason why a forwarded request failed. */
export const PROPOSAL_FAILURES: EnumCodec<ProposalFailure> = new EnumCodec<ProposalFailure>({
  not_leader: 1,
  no_leader: 2,
  overloaded: 3,
  stopping: 4,
  lost: 5,
  unknown: 6,
  storage_full: 7,
  quota_exceeded: 8,
});

const TRANSFER_REFUSALS = new EnumCodec<TransferRefusal>({
  unknown_member: 1,
  not_a_voter: 2,
  no_heir: 3,
  not_taken_over: 4,
});
