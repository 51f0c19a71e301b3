// The tag and the fields of each message between nodes, in the order of their bytes.

import type { ComparisonRound } from "../raft/comparison_message.ts";
import type { Member } from "../raft/membership/configuration.ts";
import type { LogIndex, NodeId, ReadRound, Term } from "../raft/ids.ts";
import type { NewMember } from "../raft/membership/membership.ts";
import type {
  AdminRequest,
  AdminResult,
  ForwardResult,
  Message,
  NodeStatus,
  ProposalFailure,
  ReadIndex,
  WriteTimes,
} from "../raft/message.ts";
import { APPEND_REQUEST_LAYOUT } from "./append_layout.ts";
import { readConfiguration, writeConfiguration } from "./configuration_codec.ts";
import { ENTRY_BYTES_MIN, readEntry, writeEntry } from "./entry_codec.ts";
import {
  readLogIndex,
  readLogPosition,
  readNodeId,
  readNodeIdOrNull,
  readRound,
  readTerm,
  writeLogPosition,
  writeNodeIdOrNull,
} from "./ids_codec.ts";
import {
  bytes,
  constant,
  flag,
  type Layout,
  list,
  nullable,
  stringEnumLayout,
  struct,
  text,
  union,
  varint,
} from "./layout.ts";
import { readSnapshotChunk, writeSnapshotChunk } from "./snapshot_codec.ts";

const LOG_POSITION_BYTES_MIN = 2;
const PEER_ACK_TIME_BYTES_MIN = 3;

/**
 * The first byte of a forwarded command's result if the command was applied. Any other first byte
 * is the tag of a `ProposalFailure`.
 */
const FORWARD_APPLIED_TAG = 0;

/**
 * The single byte that encodes a refused read index request. A granted one starts with the tag of
 * its proof (quorum or lease) instead.
 */
const READ_INDEX_REFUSED_TAG = 0;

const term: Layout<Term> = { write: varint.write, read: readTerm };
const index: Layout<LogIndex> = { write: varint.write, read: readLogIndex };
const round: Layout<ReadRound> = { write: varint.write, read: readRound };
const id: Layout<NodeId> = { write: text.write, read: readNodeId };
const nullableNodeIdLayout = { write: writeNodeIdOrNull, read: readNodeIdOrNull };
const logPositionLayout = { write: writeLogPosition, read: readLogPosition };
const configuration = { write: writeConfiguration, read: readConfiguration };
const chunk = { write: writeSnapshotChunk, read: readSnapshotChunk };
const entries = list({ write: writeEntry, read: readEntry }, ENTRY_BYTES_MIN);

/** A duration in milliseconds, encoded as a whole number of microseconds. */
const durationLayout: Layout<number> = {
  write: (writer, ms) => writer.varint(Math.round(ms * 1_000)),
  read: (reader) => reader.varint() / 1_000,
};

const writeTimesLayout = nullable(struct<WriteTimes>({
  queueMs: durationLayout,
  quorumMs: durationLayout,
  fsyncMs: nullable(durationLayout),
  peers: list(struct({ id, ackMs: durationLayout }), PEER_ACK_TIME_BYTES_MIN),
}));

const proposalFailureLayout = stringEnumLayout<ProposalFailure>(
  "Proposal failure has an unknown code",
  {
    not_leader: 1,
    no_leader: 2,
    overloaded: 3,
    stopping: 4,
    lost: 5,
    unknown: 6,
    storage_full: 7,
    quota_exceeded: 8,
  },
);

const appliedResultLayout = struct<Extract<ForwardResult, { kind: "applied" }>>({
  kind: constant("applied"),
  index,
  result: bytes,
  times: writeTimesLayout,
});

const forwardResultLayout: Layout<ForwardResult> = {
  write(writer, result) {
    if (result.kind === "failed") return proposalFailureLayout.write(writer, result.reason);
    writer.u8(FORWARD_APPLIED_TAG);
    appliedResultLayout.write(writer, result);
  },
  read: (reader) =>
    reader.skip(FORWARD_APPLIED_TAG)
      ? appliedResultLayout.read(reader)
      : { kind: "failed", reason: proposalFailureLayout.read(reader) },
};

const readIndexLayout = struct<ReadIndex>({
  proof: stringEnumLayout("Read index has an unknown kind of proof", { quorum: 1, lease: 2 }),
  index,
});

const nullableReadIndexLayout: Layout<ReadIndex | null> = {
  write: (writer, value) =>
    value === null ? writer.u8(READ_INDEX_REFUSED_TAG) : readIndexLayout.write(writer, value),
  read: (reader) => reader.skip(READ_INDEX_REFUSED_TAG) ? null : readIndexLayout.read(reader),
};

/**
 * A member as a membership change names it: without `incarnation`, which the leader learns when the
 * member connects.
 */
type WithoutIncarnation<M extends Member> = Omit<M, "incarnation">;

const adminRequestLayout = union<AdminRequest, "kind">({
  key: "kind",
  unknownTag: "Admin request is unknown",
}, {
  change_membership: {
    tag: 1,
    fields: {
      change: struct({
        add: list(
          struct<WithoutIncarnation<NewMember>>({
            id,
            url: text,
            votes: flag,
            replaces: nullableNodeIdLayout,
          }),
        ),
        remove: list(id),
        promote: list(id),
        move: list(struct<WithoutIncarnation<Member>>({ id, url: text })),
      }),
      expectedIndex: nullable(varint),
    },
  },
  transfer_leadership: { tag: 2, fields: { target: nullableNodeIdLayout } },
});

const adminResultLayout = union<AdminResult, "kind">({
  key: "kind",
  unknownTag: "Admin result is unknown",
}, {
  membership_changed: { tag: 1, fields: { index, configuration } },
  membership_refused: {
    tag: 2,
    fields: {
      reason: stringEnumLayout("Refused membership change has an unknown reason code", {
        change_in_progress: 1,
        configuration_changed: 2,
        already_member: 3,
        unknown_member: 4,
        not_a_learner: 5,
        not_caught_up: 6,
        no_voter_left: 7,
        nothing_to_change: 8,
        voters_unreachable: 9,
      }),
    },
  },
  leadership_transferred: { tag: 3, fields: { leaderId: id, term } },
  transfer_refused: {
    tag: 4,
    fields: {
      reason: stringEnumLayout("Refused leadership transfer has an unknown reason code", {
        unknown_member: 1,
        not_a_voter: 2,
        no_heir: 3,
        not_taken_over: 4,
      }),
    },
  },
  failed: { tag: 5, fields: { reason: proposalFailureLayout } },
});

const status = struct<NodeStatus>({
  id,
  role: stringEnumLayout("Role is unknown", {
    follower: 1,
    pre_candidate: 2,
    candidate: 3,
    leader: 4,
    learner: 5,
  }),
  term,
  leaderId: nullableNodeIdLayout,
  lastIndex: index,
  commitIndex: index,
  appliedIndex: index,
  snapshotIndex: index,
  revision: varint,
});

const comparisonRoundLayout = struct<ComparisonRound>({ term, number: varint, index });

/** The layout of a message, without the version in front of it. */
export const MESSAGE_LAYOUT: Layout<Message> = union<Message, "type">({
  key: "type",
  unknownTag: "Message is of an unknown type",
}, {
  pre_vote_request: { tag: 1, fields: { term, last: logPositionLayout } },
  pre_vote_response: { tag: 2, fields: { term, granted: flag } },
  vote_request: { tag: 3, fields: { term, last: logPositionLayout, transfer: flag } },
  vote_response: { tag: 4, fields: { term, granted: flag } },
  append_request: { tag: 5, layout: APPEND_REQUEST_LAYOUT },
  append_accepted: { tag: 6, fields: { term, matchIndex: index } },
  append_rejected: {
    tag: 7,
    fields: { term, rejectedIndex: index, hint: logPositionLayout, isDamaged: flag },
  },
  heartbeat_request: { tag: 8, fields: { term, commitIndex: index, round, sentAtMs: varint } },
  heartbeat_response: { tag: 9, fields: { term, round, sentAtMs: varint, withheldMs: varint } },
  snapshot_request: { tag: 10, fields: { term, chunk } },
  snapshot_response: { tag: 11, fields: { term, index, nextOffsetBytes: varint, installed: flag } },
  timeout_now: { tag: 12, fields: { term } },

  forward_request: {
    tag: 32,
    fields: { requestId: varint, sender: varint, term, isTraced: flag, payload: bytes },
  },
  forward_response: {
    tag: 33,
    fields: { requestId: varint, sender: varint, end: forwardResultLayout },
  },
  read_index_request: { tag: 34, fields: { requestId: varint, lease: flag } },
  read_index_response: { tag: 35, fields: { requestId: varint, granted: nullableReadIndexLayout } },
  status_request: { tag: 36, fields: { requestId: varint } },
  status_response: { tag: 37, fields: { requestId: varint, status } },
  state_hash: { tag: 38, fields: { index, hash: text, asks: flag } },
  order_request: {
    tag: 39,
    fields: { requestId: varint, sender: varint, term, order: adminRequestLayout },
  },
  order_response: {
    tag: 40,
    fields: { requestId: varint, sender: varint, end: adminResultLayout },
  },
  entries_request: {
    tag: 41,
    fields: {
      positions: list(logPositionLayout, LOG_POSITION_BYTES_MIN),
      snapshot: nullable(struct({ index, offsetBytes: varint })),
    },
  },
  entries_response: { tag: 42, fields: { entries } },
  snapshot_supply: { tag: 43, fields: { chunk } },
  report_request: { tag: 44, fields: { requestId: varint } },
  report_response: {
    tag: 45,
    fields: { requestId: varint, stateVersion: varint, timeMs: varint, quotaBytes: varint },
  },
  backup_report: {
    tag: 48,
    fields: {
      intervalMs: varint,
      last: nullable(struct({ ageMs: varint, revision: varint })),
      failure: nullable(text),
    },
  },
  host_report: { tag: 49, fields: { host: text } },
  machine_report: { tag: 50, fields: { versionMax: varint } },
  comparison_request: { tag: 51, fields: {} },
  comparison_start: { tag: 52, fields: { round: comparisonRoundLayout } },
  comparison_hash: {
    tag: 53,
    fields: { round: comparisonRoundLayout, hash: text, workMs: durationLayout },
  },
});
