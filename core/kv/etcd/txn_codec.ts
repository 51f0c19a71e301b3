// Encodes transactions by etcd's rules.
//
// ```text
// branches   count varint, compares; count varint, operations; count varint, operations
// keys       start, u8: 0 no end, 1 and the end, 2 this key alone
// compare    keys, target u8, relation u8, operand (value bytes, else 8 bytes)
// operation  kind u8
//   1 put          key, encoding u8, value bytes, lease varint or 0, prevKv, ignoreValue and
//                  ignoreLease flags
//   2 delete_range keys, prevKv flag
//   3 range        keys, revision varint, limit varint, sortTarget u8, sortOrder u8, keysOnly and
//                  countOnly flags, filter flag, [modMin, modMax, createMin, createMax varint]
//   4 commit       branches
// ```

import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import { EnumCodec } from "../../codec/enum_codec.ts";
import { RELATIONS } from "../commands/operation_codec.ts";
import type { KeyRange } from "../mvcc/range.ts";
import { type Key, keyAfter } from "../records/key.ts";
import {
  readKey,
  readValue,
  readValueEncoding,
  STORED_KEY_BYTES_MAX,
  VALUE_ENCODING_TAGS,
} from "../records/record.ts";
import { toNumberIfSafe } from "./lease_id.ts";
import { ETCD_LIMITS } from "./limits.ts";
import type { EtcdCompare, EtcdOperation, EtcdPut, EtcdRange, EtcdTxn } from "./txn.ts";

/** Writes a transaction. */
export function writeEtcdTxn(writer: ByteWriter, txn: EtcdTxn): void {
  writer.list(txn.compares, (compare) => writeCompare(writer, compare));
  writer.list(txn.operations, (operation) => writeOperation(writer, operation));
  writer.list(txn.otherwise, (operation) => writeOperation(writer, operation));
}

/** Reads a transaction. Its values are views of the reader's bytes. */
export function readEtcdTxn(reader: ByteReader, depth = 1): EtcdTxn {
  if (depth > ETCD_LIMITS.depthMax) reader.fail("Transaction is nested too deep");
  const compares: EtcdCompare[] = [];
  for (let left = reader.count(5); left > 0; left--) compares.push(readCompare(reader));
  return { compares, operations: readBranch(reader, depth), otherwise: readBranch(reader, depth) };
}

function readBranch(reader: ByteReader, depth: number): EtcdOperation[] {
  const operations: EtcdOperation[] = [];
  for (let left = reader.count(4); left > 0; left--) operations.push(readOperation(reader, depth));
  return operations;
}

function writeCompare(writer: ByteWriter, compare: EtcdCompare): void {
  writeKeyRange(writer, compare);
  writer.u8(COMPARE_TARGET_TAGS.tagOf(compare.target));
  writer.u8(RELATIONS.tagOf(compare.relation));
  if (compare.target === "value") writer.bytes(compare.operand);
  else writer.i64(BigInt(compare.operand));
}

function readCompare(reader: ByteReader): EtcdCompare {
  const { start, end } = readKeyRange(reader);
  const target = COMPARE_TARGET_TAGS.nameOf(reader.u8()) ??
    reader.fail("Target of a compare is unknown");
  const relation = RELATIONS.nameOf(reader.u8()) ?? reader.fail("Relation is unknown");
  return target === "value"
    ? { start, end, target, relation, operand: readValue(reader, ETCD_LIMITS.valueBytesMax) }
    : { start, end, target, relation, operand: toNumberIfSafe(reader.i64()) };
}

function writeOperation(writer: ByteWriter, operation: EtcdOperation): void {
  writer.u8(OPERATION_KIND_TAGS.tagOf(operation.kind));
  switch (operation.kind) {
    case "put":
      return writePut(writer, operation);
    case "delete_range":
      writeKeyRange(writer, operation);
      return writer.flag(operation.prevKv === true);
    case "range":
      return writeRangeOperation(writer, operation);
    case "commit":
      return writeEtcdTxn(writer, operation);
  }
}

function readOperation(reader: ByteReader, depth: number): EtcdOperation {
  const kind = OPERATION_KIND_TAGS.nameOf(reader.u8()) ??
    reader.fail("Operation is of an unknown kind");
  switch (kind) {
    case "put":
      return readPut(reader);
    case "delete_range": {
      const { start, end } = readKeyRange(reader);
      return reader.flag() ? { kind, start, end, prevKv: true } : { kind, start, end };
    }
    case "range":
      return readRangeOperation(reader);
    case "commit":
      return { kind, ...readEtcdTxn(reader, depth + 1) };
  }
}

function writePut(writer: ByteWriter, put: EtcdPut): void {
  writer.byteString(put.key);
  writer.u8(VALUE_ENCODING_TAGS.tagOf(put.encoding));
  writer.bytes(put.value);
  writer.varint(put.lease);
  writer.flag(put.prevKv);
  writer.flag(put.ignoreValue);
  writer.flag(put.ignoreLease);
}

function readPut(reader: ByteReader): EtcdPut {
  return {
    kind: "put",
    key: readKey(reader, STORED_KEY_BYTES_MAX),
    encoding: readValueEncoding(reader),
    value: readValue(reader, ETCD_LIMITS.valueBytesMax),
    lease: reader.varint(),
    prevKv: reader.flag(),
    ignoreValue: reader.flag(),
    ignoreLease: reader.flag(),
  };
}

function writeRangeOperation(writer: ByteWriter, range: EtcdRange): void {
  const { filter } = range;
  writeKeyRange(writer, range);
  writer.varint(range.revision);
  writer.varint(range.limit);
  writer.u8(SORT_TARGET_TAGS.tagOf(range.sortTarget));
  writer.u8(SORT_ORDER_TAGS.tagOf(range.sortOrder));
  writer.flag(range.keysOnly);
  writer.flag(range.countOnly);
  writer.flag(filter !== null);
  if (filter === null) return;
  for (const bound of [filter.modMin, filter.modMax, filter.createMin, filter.createMax]) {
    writer.varint(bound);
  }
}

function readRangeOperation(reader: ByteReader): EtcdRange {
  const { start, end } = readKeyRange(reader);
  return {
    kind: "range",
    start,
    end,
    revision: reader.varint(),
    limit: reader.varint(),
    sortTarget: SORT_TARGET_TAGS.nameOf(reader.u8()) ?? reader.fail("Target of a sort is unknown"),
    sortOrder: SORT_ORDER_TAGS.nameOf(reader.u8()) ?? reader.fail("Order of a sort is unknown"),
    keysOnly: reader.flag(),
    countOnly: reader.flag(),
    filter: !reader.flag() ? null : {
      modMin: reader.varint(),
      modMax: reader.varint(),
      createMin: reader.varint(),
      createMax: reader.varint(),
    },
  };
}

function writeKeyRange(writer: ByteWriter, { start, end }: KeyRange): void {
  const form = end === null
    ? OPEN_ENDED_RANGE_TAG
    : end === keyAfter(start)
    ? SINGLE_KEY_RANGE_TAG
    : BOUNDED_RANGE_TAG;
  writer.byteString(start);
  writer.u8(form);
  if (form === BOUNDED_RANGE_TAG) writer.byteString(end!);
}

/** Reads a range. Its bounds may be one byte longer than a key. */
function readKeyRange(reader: ByteReader): KeyRange {
  const start = reader.byteString(STORED_KEY_BYTES_MAX + 1) as Key;
  if (reader.skip(SINGLE_KEY_RANGE_TAG)) return { start, end: keyAfter(start) };
  return { start, end: reader.flag() ? reader.byteString(STORED_KEY_BYTES_MAX + 1) as Key : null };
}

const OPEN_ENDED_RANGE_TAG = 0;
const BOUNDED_RANGE_TAG = 1;
const SINGLE_KEY_RANGE_TAG = 2;

const OPERATION_KIND_TAGS = new EnumCodec<EtcdOperation["kind"]>({
  put: 1,
  delete_range: 2,
  range: 3,
  commit: 4,
});

const COMPARE_TARGET_TAGS = new EnumCodec<EtcdCompare["target"]>({
  value: 1,
  version: 2,
  create: 3,
  mod: 4,
  lease: 5,
});

const SORT_TARGET_TAGS = new EnumCodec<EtcdRange["sortTarget"]>({
  key: 1,
  version: 2,
  create: 3,
  mod: 4,
  value: 5,
});

const SORT_ORDER_TAGS = new EnumCodec<EtcdRange["sortOrder"]>({ none: 1, ascend: 2, descend: 3 });
