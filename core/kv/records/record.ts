// Records: keys with their values and metadata.

import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import { EnumCodec } from "../../codec/enum_codec.ts";
import { LIMITS } from "../../limits.ts";
import { ETCD_LIMITS } from "../etcd/limits.ts";
import type { Key } from "./key.ts";

/**
 * The encoding of a value, which is set when it is written: UTF-8 text, JSON in UTF-8, or other
 * bytes.
 */
export type ValueEncoding = "text" | "json" | "bytes";

/** The metadata of a version of a key. Immutable. */
export interface KeyMetadata {
  /** The key. */
  readonly key: Key;
  /** The encoding of the value. */
  readonly encoding: ValueEncoding;
  /** The revision that created the key. */
  readonly createRevision: number;
  /** The revision of the last write. */
  readonly modRevision: number;
  /** The number of writes since the key was created. */
  readonly version: number;
  /** The lease that the key is attached to, if any. */
  readonly lease?: number;
  /** The id by which etcd clients know the key's lease, if that differs from `lease`. */
  readonly leaseAlias?: bigint;
}

/** A key with its value and metadata. */
export interface KvRecord extends KeyMetadata {
  /** The value. The reader must not change it. */
  readonly value: Uint8Array;
}

/** The byte that stands for each value encoding in commands and snapshots. */
export const VALUE_ENCODING_TAGS: EnumCodec<ValueEncoding> = new EnumCodec({
  text: 1,
  json: 2,
  bytes: 3,
});

/** Reads the byte that says whether a value is text, JSON or bytes. */
export function readValueEncoding(reader: ByteReader): ValueEncoding {
  return VALUE_ENCODING_TAGS.nameOf(reader.u8()) ?? reader.fail("Encoding of the value is unknown");
}

/**
 * Maximum size of a stored key. It is above the native API's limit, because a Deno KV key grows up
 * to sevenfold when it is stored as text.
 */
export const STORED_KEY_BYTES_MAX = 16_384;

/** Reads a key that is not empty. */
export function readKey(reader: ByteReader, sizeBytesMax: number = LIMITS.keyBytesMax): Key {
  const key = reader.byteString(sizeBytesMax);
  if (key === "") reader.fail("Key is empty");
  return key as Key;
}

/** Reads a value, as a view of the reader's bytes. */
export function readValue(
  reader: ByteReader,
  sizeBytesMax: number = LIMITS.valueBytesMax,
): Uint8Array {
  const value = reader.bytes();
  if (value.length > sizeBytesMax) reader.fail("Value is too large");
  return value;
}

/**
 * A marker byte after the key of an encoded record, which says that etcd's id of the record's lease
 * follows. Otherwise the value encoding is at that position, and none has this code.
 */
export const ETCD_LEASE_ID_MARKER = 0x80;

/** Reads a lease id, and returns it as an optional field. 0 means that there is no lease. */
export function readOptionalLeaseId(reader: ByteReader): { readonly lease?: number } {
  const lease = reader.varint();
  return lease === 0 ? {} : { lease };
}

/** Writes a record, as snapshots contain it. */
export function writeRecord(writer: ByteWriter, record: KvRecord): void {
  writer.byteString(record.key);
  if (record.leaseAlias !== undefined) {
    writer.u8(ETCD_LEASE_ID_MARKER);
    writer.i64(record.leaseAlias);
  }
  writer.u8(VALUE_ENCODING_TAGS.tagOf(record.encoding));
  writer.varint(record.createRevision);
  writer.varint(record.modRevision);
  writer.varint(record.version);
  writer.varint(record.lease ?? 0);
  writer.bytes(record.value);
}

/**
 * Reads a record. Its value is a view of the reader's bytes.
 *
 * @throws {DecodeError} if the next bytes are not a record, or its metadata is contradictory
 */
export function readRecord(reader: ByteReader): KvRecord {
  const key = readKey(reader, STORED_KEY_BYTES_MAX);
  const leaseAlias = reader.skip(ETCD_LEASE_ID_MARKER) ? reader.i64() : undefined;
  const encoding = readValueEncoding(reader);
  const createRevision = reader.varint();
  const modRevision = reader.varint();
  const version = reader.varint();
  const lease = readOptionalLeaseId(reader);
  const value = readValue(reader, ETCD_LIMITS.valueBytesMax);
  if (version === 0) reader.fail("Record has version 0");
  // A key is written at most once per revision from its creation to its last write.
  if (modRevision - createRevision < version - 1) {
    reader.fail("Record has more versions than revisions since its creation");
  }
  const record = { key, value, encoding, createRevision, modRevision, version, ...lease };
  return leaseAlias === undefined ? record : { ...record, leaseAlias };
}
