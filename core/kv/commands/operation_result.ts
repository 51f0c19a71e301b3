// Results of the operations of a transaction, and their encoding.
//
// ```text
// results  count varint, then for each: kind u8
//   1 put            createRevision varint, version varint, lease varint or 0, prevKv
//   2 delete         deleted varint, prevKvs flag, [records]
//   3 get            flag, [record]
//   4 range          count varint, more flag, keysOnly flag, records
//   5 increment      value 8 bytes, createRevision varint, version varint
//   6 commit         succeeded flag, results
// prevKv   u8: 0 not asked for, 1 nothing was there, 2 record
// records  count varint, then as in snapshots
// ```

import { unreachable } from "../../assert.ts";
import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import { EnumCodec } from "../../codec/enum_codec.ts";
import { ETCD_LIMITS } from "../etcd/limits.ts";
import type { Operation } from "./operation.ts";
import { type KvRecord, readOptionalLeaseId, readRecord, writeRecord } from "../records/record.ts";

/** The result of one operation. */
export type OperationResult =
  | PutResult
  | DeleteResult
  | GetResult
  | RangeResult
  | IncrementResult
  | NestedResult;

/** The metadata of a written key. */
export interface Written {
  /** The revision that created the key. */
  readonly createRevision: number;
  /** The revision of the transaction. */
  readonly modRevision: number;
  /** The number of writes since the key was created. */
  readonly version: number;
}

/** The result of a put. */
export interface PutResult extends Written {
  /** The kind of result. */
  readonly kind: "put";
  /** The previous record, or null. Present if the request asked for it. */
  readonly prevKv?: KvRecord | null;
  /** The lease that the key is attached to, if any. Always absent in a transaction of etcd's API. */
  readonly lease?: number;
}

/** The result of a deletion. */
export interface DeleteResult {
  /** The kind of result. */
  readonly kind: "delete";
  /** The number of deleted keys. */
  readonly deleted: number;
  /** The deleted records, ordered by key. Present if the request asked for them. */
  readonly prevKvs?: readonly KvRecord[];
}

/** The result of a get. */
export interface GetResult {
  /** The kind of result. */
  readonly kind: "get";
  /** The record, or null if the key does not exist. */
  readonly record: KvRecord | null;
}

/** The result of a range read. */
export interface RangeResult {
  /** The kind of result. */
  readonly kind: "range";
  /** The records up to the limit. Empty if the request asked only for the number. */
  readonly records: readonly KvRecord[];
  /** The number of keys in the range, regardless of the limit. */
  readonly count: number;
  /** Whether the range has more records. False if the request asked only for the number. */
  readonly more: boolean;
  /** Whether the values are left out. */
  readonly keysOnly: boolean;
}

/** The result of an increment. */
export interface IncrementResult extends Written {
  /** The kind of result. */
  readonly kind: "increment";
  /** The new value. */
  readonly value: bigint;
}

/** The result of a nested transaction. */
export interface NestedResult {
  /** The kind of result. */
  readonly kind: "commit";
  /** Whether all comparisons were true. */
  readonly succeeded: boolean;
  /** The results of the executed branch, one for each operation. */
  readonly results: readonly OperationResult[];
}

/** Writes the results of one transaction. */
export function writeResults(writer: ByteWriter, results: readonly OperationResult[]): void {
  writer.varint(results.length);
  for (const result of results) {
    writer.u8(RESULT_KIND_TAGS.tagOf(result.kind));
    writeResult(writer, result);
  }
}

/**
 * Reads the results of a transaction's operations. `revision` is the transaction's revision, which
 * is not encoded again as the `modRevision` of each write.
 */
export function readResults(
  reader: ByteReader,
  of: { readonly revision: number; readonly depth?: number },
): OperationResult[] {
  const { revision, depth = 1 } = of;
  if (depth > ETCD_LIMITS.depthMax) reader.fail("Results are nested too deeply");
  const results: OperationResult[] = [];
  for (let left = reader.count(2); left > 0; left--) {
    results.push(readResult(reader, { revision, depth }));
  }
  return results;
}

/** Returns the size of the keys and values in the results. */
export function resultsSizeBytes(results: readonly OperationResult[]): number {
  let size = 0;
  for (const result of results) {
    for (const { key, value } of recordsIn(result)) size += key.length + value.length;
    if (result.kind === "commit") size += resultsSizeBytes(result.results);
  }
  return size;
}

function recordsIn(result: OperationResult): readonly KvRecord[] {
  switch (result.kind) {
    case "put":
      return result.prevKv ? [result.prevKv] : [];
    case "delete":
      return result.prevKvs ?? [];
    case "get":
      return result.record === null ? [] : [result.record];
    case "range":
      return result.records;
    case "increment":
    case "commit":
      return [];
  }
}

function writeResult(writer: ByteWriter, result: OperationResult): void {
  switch (result.kind) {
    case "put":
      writer.varint(result.createRevision);
      writer.varint(result.version);
      writer.varint(result.lease ?? 0);
      writer.u8(result.prevKv === undefined ? 0 : result.prevKv === null ? 1 : 2);
      if (result.prevKv) writeRecord(writer, result.prevKv);
      return;
    case "delete":
      writer.varint(result.deleted);
      writer.flag(result.prevKvs !== undefined);
      if (result.prevKvs !== undefined) writeRecords(writer, result.prevKvs);
      return;
    case "get":
      writer.flag(result.record !== null);
      if (result.record !== null) writeRecord(writer, result.record);
      return;
    case "range":
      writer.varint(result.count);
      writer.flag(result.more);
      writer.flag(result.keysOnly);
      return writeRecords(writer, result.records);
    case "increment":
      writer.i64(result.value);
      writer.varint(result.createRevision);
      return writer.varint(result.version);
    case "commit":
      writer.flag(result.succeeded);
      return writeResults(writer, result.results);
    default:
      return unreachable(result);
  }
}

function readResult(
  reader: ByteReader,
  { revision, depth }: { readonly revision: number; readonly depth: number },
): OperationResult {
  const kind = RESULT_KIND_TAGS.nameOf(reader.u8()) ??
    reader.fail("Operation result is of an unknown kind");
  switch (kind) {
    case "put": {
      const createRevision = reader.varint();
      const version = reader.varint();
      const written = { createRevision, modRevision: revision, version };
      return { kind, ...written, ...readOptionalLeaseId(reader), ...readPrevKv(reader) };
    }
    case "delete": {
      const deleted = reader.varint();
      return { kind, deleted, ...(reader.flag() ? { prevKvs: readRecords(reader) } : {}) };
    }
    case "get":
      return { kind, record: reader.flag() ? readRecordCopy(reader) : null };
    case "range": {
      const count = reader.varint();
      const more = reader.flag();
      const keysOnly = reader.flag();
      return { kind, records: readRecords(reader), count, more, keysOnly };
    }
    case "increment": {
      const value = reader.i64();
      const createRevision = reader.varint();
      return { kind, value, createRevision, modRevision: revision, version: reader.varint() };
    }
    case "commit": {
      const succeeded = reader.flag();
      return { kind, succeeded, results: readResults(reader, { revision, depth: depth + 1 }) };
    }
    default:
      return unreachable(kind);
  }
}

function readPrevKv(reader: ByteReader): { readonly prevKv?: KvRecord | null } {
  switch (reader.u8()) {
    case 0:
      return {};
    case 1:
      return { prevKv: null };
    case 2:
      return { prevKv: readRecordCopy(reader) };
    default:
      return reader.fail("Tag of a put's prevKv is unknown");
  }
}

function writeRecords(writer: ByteWriter, records: readonly KvRecord[]): void {
  writer.varint(records.length);
  for (const record of records) writeRecord(writer, record);
}

function readRecords(reader: ByteReader): KvRecord[] {
  const records: KvRecord[] = [];
  for (let left = reader.count(7); left > 0; left--) records.push(readRecordCopy(reader));
  return records;
}

/** Reads a record and copies its value, since results outlive the bytes that they are read from. */
function readRecordCopy(reader: ByteReader): KvRecord {
  const record = readRecord(reader);
  return { ...record, value: record.value.slice() };
}

const RESULT_KIND_TAGS = new EnumCodec<Exclude<Operation["kind"], "delete_range">>({
  put: 1,
  delete: 2,
  get: 3,
  range: 4,
  increment: 5,
  commit: 6,
});
