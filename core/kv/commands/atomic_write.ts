// Deno KV's atomic write, and its encoding. It has checks, and mutations of which each sees the
// effects of the earlier ones.
//
// ```text
// atomic write  count varint, checks; count varint, mutations
// check         key, relation u8, revision varint
// mutation      kind u8, key
//   1 set, 2 set_versionstamped   value, expireAtMs varint or 0
//   3 delete, 4 delete_prefix
//   5 sum, 6 min, 7 max           value, min flag, [value], max flag, [value], clamp flag
// value         encoding u8, bytes
// ```

import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import { EnumCodec } from "../../codec/enum_codec.ts";
import type { EncodedValue } from "../records/deno_value.ts";
import type { Key } from "../records/key.ts";
import {
  readKey,
  readValue,
  readValueEncoding,
  STORED_KEY_BYTES_MAX,
  VALUE_ENCODING_TAGS,
} from "../records/record.ts";
import type { Relation } from "./operation.ts";
import { RELATIONS } from "./operation_codec.ts";

/** Deno KV's atomic write: if all checks hold, all mutations are applied at one revision. */
export interface AtomicWriteRequest {
  /** The conditions that must all hold for the mutations to be applied. */
  readonly checks: readonly RevisionCheck[];
  /** The changes. Each sees those before it, and a key may occur more than once. */
  readonly mutations: readonly KeyMutation[];
}

/**
 * A condition of an atomic write. It compares the revision of a key's last write, which is 0 for a
 * missing key.
 */
export interface RevisionCheck {
  /** The key. */
  readonly key: Key;
  /** How the revision of the key's last write must compare to `revision`. */
  readonly relation: Relation;
  /** The revision to compare with. */
  readonly revision: number;
}

/** A change of a key, or of all keys with a prefix. */
export type KeyMutation =
  | SetMutation
  | { readonly kind: "delete" | "delete_prefix"; readonly key: Key }
  | ArithmeticMutation;

/** Writes a key. */
export interface SetMutation {
  /** `set_versionstamped` appends the versionstamp of the write, in single quotes, to the key. */
  readonly kind: "set" | "set_versionstamped";
  /** The key. */
  readonly key: Key;
  /** The value. */
  readonly value: EncodedValue;
  /** The time at which the key expires, in milliseconds since 1970; 0 for never. */
  readonly expireAtMs: number;
}

/**
 * Deno KV's `sum`, `min` or `max`: combines the number stored in a key with an operand. A missing
 * key is set to the operand. The bounds are not applied then, nor if the operand is a `KvU64`.
 */
export interface ArithmeticMutation {
  /** The kind of mutation. */
  readonly kind: "sum" | "min" | "max";
  /** The key. */
  readonly key: Key;
  /** The number to add, or to compare with the stored one. */
  readonly operand: EncodedValue;
  /** The lower bound for the result of a sum, or null for none. */
  readonly min: EncodedValue | null;
  /** The upper bound for the result of a sum, or null for none. */
  readonly max: EncodedValue | null;
  /** Whether a sum outside its bounds is clamped to them. Otherwise the write fails. */
  readonly clamps: boolean;
}

/** Writes an atomic write. */
export function writeAtomicWrite(
  writer: ByteWriter,
  { checks, mutations }: AtomicWriteRequest,
): void {
  writer.list(checks, ({ key, relation, revision }) => {
    writer.byteString(key);
    writer.u8(RELATIONS.tagOf(relation));
    writer.varint(revision);
  });
  writer.list(mutations, (mutation) => {
    writer.u8(MUTATION_KIND_TAGS.tagOf(mutation.kind));
    writer.byteString(mutation.key);
    if ("value" in mutation) {
      writeValueWithEncoding(writer, mutation.value);
      writer.varint(mutation.expireAtMs);
    } else if ("operand" in mutation) {
      writeValueWithEncoding(writer, mutation.operand);
      for (const bound of [mutation.min, mutation.max]) {
        writer.flag(bound !== null);
        if (bound !== null) writeValueWithEncoding(writer, bound);
      }
      writer.flag(mutation.clamps);
    }
  });
}

/** Reads an atomic write. Its values are views of the reader's bytes. */
export function readAtomicWrite(reader: ByteReader): AtomicWriteRequest {
  const checks: RevisionCheck[] = [];
  for (let left = reader.count(4); left > 0; left--) checks.push(readCheck(reader));
  const mutations: KeyMutation[] = [];
  for (let left = reader.count(3); left > 0; left--) mutations.push(readMutation(reader));
  return { checks, mutations };
}

/** Returns an upper bound of the size of an encoded atomic write. */
export function atomicWriteBytes({ checks, mutations }: AtomicWriteRequest): number {
  let size = 0;
  for (const { key } of checks) size += CHECK_OR_MUTATION_OVERHEAD_BYTES + key.length;
  for (const mutation of mutations) {
    size += CHECK_OR_MUTATION_OVERHEAD_BYTES + mutation.key.length;
    if ("value" in mutation) size += mutation.value.value.length;
    if (!("operand" in mutation)) continue;
    for (const each of [mutation.operand, mutation.min, mutation.max]) {
      size += each?.value.length ?? 0;
    }
  }
  return size;
}

function readCheck(reader: ByteReader): RevisionCheck {
  const key = readKey(reader, KEY_BYTES_MAX);
  const relation = RELATIONS.nameOf(reader.u8()) ?? reader.fail("Relation is unknown");
  return { key, relation, revision: reader.varint() };
}

function readMutation(reader: ByteReader): KeyMutation {
  const kind = MUTATION_KIND_TAGS.nameOf(reader.u8()) ??
    reader.fail("Mutation is of an unknown kind");
  const key = readKey(reader, KEY_BYTES_MAX);
  if (kind === "delete" || kind === "delete_prefix") return { kind, key };
  const value = readValueWithEncoding(reader);
  if (kind === "set" || kind === "set_versionstamped") {
    return { kind, key, value, expireAtMs: reader.varint() };
  }
  const min = reader.flag() ? readValueWithEncoding(reader) : null;
  const max = reader.flag() ? readValueWithEncoding(reader) : null;
  return { kind, key, operand: value, min, max, clamps: reader.flag() };
}

function writeValueWithEncoding(writer: ByteWriter, { encoding, value }: EncodedValue): void {
  writer.u8(VALUE_ENCODING_TAGS.tagOf(encoding));
  writer.bytes(value);
}

function readValueWithEncoding(reader: ByteReader): EncodedValue {
  return { encoding: readValueEncoding(reader), value: readValue(reader) };
}

/**
 * Maximum size of a key in an atomic write. It is below the limit of stored keys, because
 * `set_versionstamped` appends a versionstamp.
 */
const KEY_BYTES_MAX = STORED_KEY_BYTES_MAX - 32;
/** Upper bound of the encoded size of one check or mutation, not counting its key and values. */
const CHECK_OR_MUTATION_OVERHEAD_BYTES = 24;
const MUTATION_KIND_TAGS = new EnumCodec<KeyMutation["kind"]>({
  set: 1,
  set_versionstamped: 2,
  delete: 3,
  delete_prefix: 4,
  sum: 5,
  min: 6,
  max: 7,
});
