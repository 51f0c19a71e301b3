// Encodes transactions in the format that `operation.ts` describes.

import { unreachable } from "../../assert.ts";
import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import { EnumCodec } from "../../codec/enum_codec.ts";
import { LIMITS } from "../../limits.ts";
import type { Key } from "../records/key.ts";
import type {
  Compare,
  CompareTarget,
  IncrementOperation,
  Operation,
  PutOperation,
  RangeOperation,
  Relation,
  TxnRequest,
} from "./operation.ts";
import type { KeyRange } from "../mvcc/range.ts";
import {
  readKey,
  readOptionalLeaseId,
  readValue,
  readValueEncoding,
  VALUE_ENCODING_TAGS,
} from "../records/record.ts";
import { type TxnFault, validateTxn } from "./validate_txn.ts";

/** Writes a transaction. */
export function writeTxn(writer: ByteWriter, txn: TxnRequest): void {
  const { compares = [], operations, otherwise = [] } = txn;
  writer.varint(compares.length);
  for (const compare of compares) writeCompare(writer, compare);
  for (const branch of [operations, otherwise]) {
    writer.varint(branch.length);
    for (const operation of branch) writeOperation(writer, operation);
  }
}

/** Reads the transaction of a command, and checks its limits. */
export function readValidTxn(reader: ByteReader): TxnRequest {
  const txn = readTxn(reader);
  const fault = validateTxn(txn);
  if (fault !== null) reader.fail(TXN_FAULT_MESSAGES[fault]);
  return txn;
}

/** Reads a transaction. Its values are views of the reader's bytes. */
function readTxn(reader: ByteReader, depth = 1): TxnRequest {
  if (depth > LIMITS.commitDepthMax) reader.fail("Transaction is nested too deep");
  const compares: Compare[] = [];
  for (let left = reader.count(5); left > 0; left--) compares.push(readCompare(reader));
  const operations = readOperations(reader, depth);
  const otherwise = readOperations(reader, depth);
  if (compares.length === 0 && otherwise.length === 0) return { operations };
  return {
    ...(compares.length === 0 ? {} : { compares }),
    operations,
    ...(otherwise.length === 0 ? {} : { otherwise }),
  };
}

function readOperations(reader: ByteReader, depth: number): Operation[] {
  const operations: Operation[] = [];
  for (let left = reader.count(3); left > 0; left--) {
    operations.push(readOperation(reader, depth));
  }
  return operations;
}

function writeCompare(writer: ByteWriter, compare: Compare): void {
  writeKeyRange(writer, compare);
  writer.u8(COMPARE_TARGET_TAGS.tagOf(compare.target));
  writer.u8(RELATIONS.tagOf(compare.relation));
  if (compare.target === "value") writer.bytes(compare.operand);
  else writer.varint(compare.operand);
}

function readCompare(reader: ByteReader): Compare {
  const range = readKeyRange(reader);
  const target = COMPARE_TARGET_TAGS.nameOf(reader.u8()) ??
    reader.fail("Target of a compare is unknown");
  const relation = RELATIONS.nameOf(reader.u8()) ?? reader.fail("Relation is unknown");
  return target === "value"
    ? { ...range, target, relation, operand: readValue(reader) }
    : { ...range, target, relation, operand: reader.varint() };
}

function writeOperation(writer: ByteWriter, operation: Operation): void {
  writer.u8(OPERATION_KIND_TAGS.tagOf(operation.kind));
  switch (operation.kind) {
    case "put":
      return writePut(writer, operation);
    case "delete":
      writer.byteString(operation.key);
      return writer.flag(operation.prevKv === true);
    case "delete_range":
      writeKeyRange(writer, operation);
      return writer.flag(operation.prevKv === true);
    case "get":
      return writer.byteString(operation.key);
    case "range":
      writeKeyRange(writer, operation);
      writer.varint(operation.limit);
      writer.flag(operation.descending);
      writer.flag(operation.keysOnly);
      return writer.flag(operation.countOnly);
    case "increment":
      return writeIncrement(writer, operation);
    case "commit":
      return writeTxn(writer, operation);
    default:
      return unreachable(operation);
  }
}

function readOperation(reader: ByteReader, depth: number): Operation {
  const kind = OPERATION_KIND_TAGS.nameOf(reader.u8()) ??
    reader.fail("Operation is of an unknown kind");
  switch (kind) {
    case "put":
      return readPut(reader);
    case "delete":
      return { kind, key: readKey(reader), ...readPrevKvFlag(reader) };
    case "delete_range":
      return { kind, ...readKeyRange(reader), ...readPrevKvFlag(reader) };
    case "get":
      return { kind, key: readKey(reader) };
    case "range":
      return readRangeOperation(reader);
    case "increment":
      return readIncrement(reader);
    case "commit":
      return { kind, ...readTxn(reader, depth + 1) };
    default:
      return unreachable(kind);
  }
}

function writePut(writer: ByteWriter, operation: PutOperation): void {
  const { key, encoding, value, prevKv, lease = 0, ttlMs = 0 } = operation;
  writer.byteString(key);
  writer.u8(VALUE_ENCODING_TAGS.tagOf(encoding));
  writer.bytes(value);
  writer.flag(prevKv === true);
  writer.varint(lease);
  writer.varint(ttlMs);
}

function readPut(reader: ByteReader): PutOperation {
  const key = readKey(reader);
  const encoding = readValueEncoding(reader);
  const put = { kind: "put", key, value: readValue(reader), encoding } as const;
  const prevKv = readPrevKvFlag(reader);
  const lease = readOptionalLeaseId(reader);
  const ttlMs = reader.varint();
  const isPlain = prevKv.prevKv === undefined && lease.lease === undefined && ttlMs === 0;
  if (isPlain) return put;
  if (ttlMs === 0) return { ...put, ...prevKv, ...lease };
  if (lease.lease !== undefined) reader.fail("Put has both a lease and a time to live");
  if (ttlMs > LIMITS.leaseTtlMsMax) reader.fail("Time to live is too long");
  return { ...put, ...prevKv, ttlMs };
}

function readRangeOperation(reader: ByteReader): RangeOperation {
  const range = readKeyRange(reader);
  const limit = reader.varint();
  if (limit < 1 || limit > LIMITS.listItemsMax) reader.fail("Limit of a range is out of bounds");
  return {
    kind: "range",
    ...range,
    limit,
    descending: reader.flag(),
    keysOnly: reader.flag(),
    countOnly: reader.flag(),
  };
}

function writeIncrement(writer: ByteWriter, operation: IncrementOperation): void {
  writer.byteString(operation.key);
  writer.i64(operation.delta);
  for (const bound of [operation.min, operation.max]) {
    writer.flag(bound !== undefined);
    if (bound !== undefined) writer.i64(bound);
  }
}

function readIncrement(reader: ByteReader): IncrementOperation {
  const key = readKey(reader);
  const delta = reader.i64();
  const min = reader.flag() ? { min: reader.i64() } : {};
  const max = reader.flag() ? { max: reader.i64() } : {};
  return { kind: "increment", key, delta, ...min, ...max };
}

function readPrevKvFlag(reader: ByteReader): { readonly prevKv?: true } {
  return reader.flag() ? { prevKv: true } : ABSENT_PREV_KV_FIELD;
}

function writeKeyRange(writer: ByteWriter, { start, end }: KeyRange): void {
  writer.byteString(start);
  writer.flag(end !== null);
  if (end !== null) writer.byteString(end);
}

/**
 * Reads a range. Its bounds may be empty, or one byte longer than a key, as `keyAfter` returns them.
 */
function readKeyRange(reader: ByteReader): KeyRange {
  const start = reader.byteString(LIMITS.keyBytesMax + 1) as Key;
  const end = reader.flag() ? reader.byteString(LIMITS.keyBytesMax + 1) as Key : null;
  return { start, end };
}

const OPERATION_KIND_TAGS = new EnumCodec<Operation["kind"]>({
  put: 1,
  delete: 2,
  delete_range: 3,
  get: 4,
  range: 5,
  increment: 6,
  commit: 7,
});

const COMPARE_TARGET_TAGS = new EnumCodec<CompareTarget>({
  value: 1,
  version: 2,
  create: 3,
  mod: 4,
  lease: 5,
  count: 6,
});

/** The byte that stands for each comparison operator in an encoded command. */
export const RELATIONS: EnumCodec<Relation> = new EnumCodec<Relation>({
  "=": 1,
  "!=": 2,
  "<": 3,
  ">": 4,
});

const TXN_FAULT_MESSAGES: Readonly<Record<TxnFault, string>> = {
  too_many_operations: "Transaction has too many operations",
  nested_too_deep: "Transaction is nested too deep",
  duplicate_key: "Transaction writes a key twice",
};

/** A shared empty object, which is spread in place of an absent optional field. */
const ABSENT_PREV_KV_FIELD = {};
