// The first frame of a snapshot: the small fields of the state, and the number of items in each section.

import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import { UnknownFormatError } from "../../codec/decode_error.ts";
import { ReplicatedClock } from "../leases/clock.ts";
import { readQuotas, writeQuotas } from "../memory/member_quotas.ts";
import { type Key, KEY_FIRST } from "../records/key.ts";
import { STORED_KEY_BYTES_MAX } from "../records/record.ts";
import { RollingHash } from "../records/rolling_hash.ts";
import type { KvState, RevisionTimeMark } from "../state.ts";
import { STATE_VERSIONS } from "../state_version.ts";
import { readStoreId, writeStoreId } from "../store_id.ts";

/**
 * The fields of the state that a snapshot's first frame contains. From version 3 on, `marks` is
 * empty here, because the marks have their own section.
 */
export type SnapshotHead = Pick<
  KvState,
  | "version"
  | "revision"
  | "compactRevision"
  | "etcdCompactRevision"
  | "sweptRevision"
  | "sweptKey"
  | "appliedIndex"
  | "clock"
  | "digest"
  | "marks"
  | "leaseLast"
  | "quotas"
  | "storeId"
  | "resumeFloor"
>;

/** The sections in their order, each with the first version that has it. */
const FIRST_VERSION_BY_SECTION = {
  sessions: STATE_VERSIONS.first,
  idempotencyKeys: STATE_VERSIONS.first,
  leases: STATE_VERSIONS.first,
  records: STATE_VERSIONS.first,
  past: STATE_VERSIONS.first,
  auth: STATE_VERSIONS.extended,
  authors: STATE_VERSIONS.extended,
  marks: STATE_VERSIONS.deadlines,
  times: STATE_VERSIONS.etcd,
  deletions: STATE_VERSIONS.resumableWatches,
};

/** The name of a snapshot section, which is a series of frames with items of one kind. */
export type SectionName = keyof typeof FIRST_VERSION_BY_SECTION;

/** Returns the sections that a snapshot of this version of the state has, in their order. */
export function sectionNamesOfVersion(version: number): SectionName[] {
  return (Object.keys(FIRST_VERSION_BY_SECTION) as SectionName[]).filter((name) =>
    FIRST_VERSION_BY_SECTION[name] <= version
  );
}

/**
 * Writes the first frame of a snapshot, apart from the item counts of the sections, which the
 * caller appends.
 */
export function writeHead(writer: ByteWriter, head: SnapshotHead): void {
  writer.u8(head.version);
  writer.varint(head.revision);
  writer.varint(head.compactRevision);
  writer.varint(head.sweptRevision);
  writer.byteString(head.sweptKey);
  writer.varint(head.appliedIndex);
  head.clock.writeTo(writer, head.version);
  head.digest.writeTo(writer);
  if (head.version < FIRST_VERSION_BY_SECTION.marks) {
    writer.list(head.marks, (mark) => writeRevisionTimeMark(writer, mark));
  }
  writer.varint(head.leaseLast);
  if (head.version >= STATE_VERSIONS.deadlines) writeQuotas(writer, head.quotas);
  if (head.version >= STATE_VERSIONS.etcd) writer.varint(head.etcdCompactRevision);
  if (head.version < STATE_VERSIONS.storeId) return;
  writer.flag(head.storeId !== null);
  if (head.storeId !== null) writeStoreId(writer, head.storeId);
  if (head.version >= FIRST_VERSION_BY_SECTION.deletions) writer.varint(head.resumeFloor);
}

/** Reads what {@linkcode writeHead} wrote. */
export function readHead(reader: ByteReader): SnapshotHead {
  const version = reader.u8();
  if (version < STATE_VERSIONS.first) throw new UnknownFormatError(null);
  if (version > STATE_VERSIONS.latest) {
    throw new UnknownFormatError({ version, versionMax: STATE_VERSIONS.latest });
  }
  const revision = reader.varint();
  if (revision === 0) reader.fail("Snapshot has no revision");
  const compactRevision = reader.varint();
  if (compactRevision > revision) {
    reader.fail("Compact revision is newer than the snapshot's revision");
  }
  const sweptRevision = reader.varint();
  const sweptKey = reader.byteString(STORED_KEY_BYTES_MAX) as Key;
  const isSweptPast = sweptRevision > compactRevision ||
    (sweptRevision === compactRevision && sweptKey !== KEY_FIRST);
  if (isSweptPast) reader.fail("Snapshot has freed old versions beyond its compact revision");
  return {
    version,
    revision,
    compactRevision,
    sweptRevision,
    sweptKey,
    appliedIndex: reader.varint(),
    clock: ReplicatedClock.readFrom(reader, version),
    digest: RollingHash.readFrom(reader),
    marks: version < FIRST_VERSION_BY_SECTION.marks ? reader.list(2, readRevisionTimeMark) : [],
    leaseLast: reader.varint(),
    quotas: version >= STATE_VERSIONS.deadlines ? readQuotas(reader) : [],
    etcdCompactRevision: version >= STATE_VERSIONS.etcd ? reader.varint() : 0,
    storeId: version >= STATE_VERSIONS.storeId && reader.flag() ? readStoreId(reader) : null,
    resumeFloor: version >= FIRST_VERSION_BY_SECTION.deletions ? reader.varint() : Infinity,
  };
}

/** Writes a mark: a revision and its replicated time. */
export function writeRevisionTimeMark(
  writer: ByteWriter,
  { revision, timeMs }: RevisionTimeMark,
): void {
  writer.varint(revision);
  writer.varint(timeMs);
}

/** Reads a mark: a revision and its replicated time. */
export function readRevisionTimeMark(reader: ByteReader): RevisionTimeMark {
  return { revision: reader.varint(), timeMs: reader.varint() };
}
