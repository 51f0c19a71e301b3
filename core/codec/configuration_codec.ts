// The encoding of a cluster configuration, in configuration entries and snapshots.
//
// ```text
// version u8 = 1, or 2 from version 5 of the state on
// index   varint, of the configuration's entry; only in version 2
// count   varint
// member  id text, url text, roles u8, [replaces text], [incarnation text]    count times
//         roles: 1 voter, 2 outgoing voter, 4 learner, 8 to vote once caught up,
//         16 and then in the place of `replaces`, 32 known by its `incarnation`
// ```
//
// Roles are stored as bits of each member, not as separate lists, so the format cannot express a
// voter that is not a member.

import type { Configuration, Member, PendingVoter } from "../raft/membership/configuration.ts";
import type { NodeId } from "../raft/ids.ts";
import { ByteReader } from "./byte_reader.ts";
import { ByteWriter } from "./byte_writer.ts";
import { readLogIndex, readNodeId } from "./ids_codec.ts";

/**
 * Encodes a configuration.
 *
 * @throws {RangeError} if members are not in strict order of their ids, or a voter or learner is
 *   not among the members
 */
export function encodeConfiguration(configuration: Configuration): Uint8Array {
  const writer = new ByteWriter(256);
  writeConfiguration(writer, configuration);
  return writer.finish();
}

/**
 * Decodes a configuration, with its lists in order of ids.
 *
 * @throws {DecodeError} if `bytes` are not a valid configuration
 */
export function decodeConfiguration(bytes: Uint8Array): Configuration {
  const reader = new ByteReader(bytes);
  const configuration = readConfiguration(reader);
  reader.end();
  return configuration;
}

/** Writes a cluster configuration: the members, each with its URL and roles. */
export function writeConfiguration(writer: ByteWriter, configuration: Configuration): void {
  const { members, voters, votersOutgoing, learners, candidates } = configuration;
  checkEncodable(configuration);
  writer.u8(
    configuration.index === undefined ? FORMAT_VERSION_WITHOUT_INDEX : FORMAT_VERSION_WITH_INDEX,
  );
  if (configuration.index !== undefined) writer.varint(configuration.index);
  writer.varint(members.length);
  for (const { id, url, incarnation } of members) {
    writer.text(id);
    writer.text(url);
    const candidate = candidates.find((each) => each.id === id);
    const replaces = candidate?.replaces ?? null;
    writer.u8(
      (voters.includes(id) ? VOTER_BIT : 0) |
        (votersOutgoing.includes(id) ? OUTGOING_VOTER_BIT : 0) |
        (learners.includes(id) ? LEARNER_BIT : 0) |
        (candidate === undefined ? 0 : PENDING_VOTER_BIT) |
        (replaces === null ? 0 : REPLACES_VOTER_BIT) |
        (incarnation === undefined ? 0 : HAS_INCARNATION_BIT),
    );
    if (replaces !== null) writer.text(replaces);
    if (incarnation !== undefined) writer.text(incarnation);
  }
}

/**
 * Reads a cluster configuration that {@linkcode writeConfiguration} wrote.
 *
 * @throws {DecodeError} if the next bytes are not a valid configuration
 */
export function readConfiguration(reader: ByteReader): Configuration {
  const version = reader.u8();
  if (version !== FORMAT_VERSION_WITHOUT_INDEX && version !== FORMAT_VERSION_WITH_INDEX) {
    reader.fail("Configuration is of an unknown version");
  }
  const index = version === FORMAT_VERSION_WITH_INDEX ? readLogIndex(reader) : null;
  const members: Member[] = [];
  const voters: NodeId[] = [];
  const votersOutgoing: NodeId[] = [];
  const learners: NodeId[] = [];
  const candidates: PendingVoter[] = [];
  let previous = "";
  for (let left = reader.count(MEMBER_BYTES_MIN); left > 0; left--) {
    const id = readNodeId(reader);
    if (id <= previous) reader.fail("Members are not in order of their ids");
    previous = id;
    const url = reader.text();
    const roles = reader.u8();
    checkRoleBits(roles, reader);
    const holds = (role: number) => (roles & role) !== 0;
    if (holds(VOTER_BIT)) voters.push(id);
    if (holds(OUTGOING_VOTER_BIT)) votersOutgoing.push(id);
    if (holds(LEARNER_BIT)) learners.push(id);
    const replaces = holds(REPLACES_VOTER_BIT) ? readNodeId(reader) : null;
    if (holds(PENDING_VOTER_BIT)) candidates.push({ id, replaces });
    members.push(
      holds(HAS_INCARNATION_BIT) ? { id, url, incarnation: reader.text() } : { id, url },
    );
  }
  const configuration = { members, voters, votersOutgoing, learners, candidates };
  return index === null ? configuration : { ...configuration, index };
}

function checkRoleBits(roles: number, reader: ByteReader): void {
  const holds = (role: number) => (roles & role) !== 0;
  if (
    roles >= 2 * HAS_INCARNATION_BIT ||
    (!holds(VOTER_BIT) && !holds(OUTGOING_VOTER_BIT) && !holds(LEARNER_BIT))
  ) {
    reader.fail("Member has no known role");
  }
  if (holds(VOTER_BIT) && holds(LEARNER_BIT)) reader.fail("Member is both a voter and a learner");
  if (holds(PENDING_VOTER_BIT) && !holds(LEARNER_BIT)) {
    reader.fail("Pending voter is not a learner");
  }
  if (holds(REPLACES_VOTER_BIT) && !holds(PENDING_VOTER_BIT)) {
    reader.fail("Member replaces another, but is not a pending voter");
  }
}

const FORMAT_VERSION_WITHOUT_INDEX = 1;
const FORMAT_VERSION_WITH_INDEX = 2;
const VOTER_BIT = 1;
const OUTGOING_VOTER_BIT = 2;
const LEARNER_BIT = 4;
const PENDING_VOTER_BIT = 8;
const REPLACES_VOTER_BIT = 16;
const HAS_INCARNATION_BIT = 32;
const MEMBER_BYTES_MIN = 4;

function checkEncodable(configuration: Configuration): void {
  const { members, voters, votersOutgoing, learners, candidates } = configuration;
  const known = new Set<NodeId>();
  let previous = "";
  for (const { id } of members) {
    if (id <= previous) throw new RangeError(`Cannot encode members out of order: ${id}`);
    previous = id;
    known.add(id);
  }
  const named = [...voters, ...votersOutgoing, ...learners, ...candidates.map(({ id }) => id)];
  for (const id of named) {
    if (!known.has(id)) {
      throw new RangeError(`Cannot encode a role for a node that is not a member: ${id}`);
    }
  }
}
