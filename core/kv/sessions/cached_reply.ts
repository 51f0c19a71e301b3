// Cached replies: the hash of an executed request and its result.

import { ByteReader } from "../../codec/byte_reader.ts";
import { bytesOf, toBinaryString } from "../../codec/byte_string.ts";
import { ByteWriter } from "../../codec/byte_writer.ts";
import { HEAP_OVERHEAD_BYTES_BY_ITEM } from "../memory/overhead.ts";
import { RollingHash } from "../records/rolling_hash.ts";
import { readRequestKey } from "../commands/request_key.ts";
import { resultsSizeBytes } from "../commands/operation_result.ts";
import { type CacheableResult, isCacheable, readResult, writeResult } from "../commands/result.ts";
import { CALLER_FIELD_BYTES_MAX } from "../auth/caller.ts";

/** A request and its cached result. Immutable. */
export interface CachedReply {
  /** The hash of the request, to detect a different request that reuses the same request key. */
  readonly digest: RollingHash;
  /**
   * The caller's credential, if authentication was enabled. While it is, no other caller gets the
   * result. The hash alone would not ensure that, since a caller could craft a request with the
   * same hash.
   */
  readonly owner?: string | undefined;
  /** The result of the first execution. */
  readonly result: CacheableResult;
}

/**
 * A cached reply, kept in its snapshot encoding, since as objects it would take up to twenty times
 * as much memory. A small one is a binary string, which needs no buffer.
 */
export type EncodedReply = string | Uint8Array;

/**
 * Returns the hash of a command without its request key. It is the same for every retry of a
 * request.
 *
 * @param payload Returned by `encodeCommand`. It begins with version, kind and request key.
 */
export function requestDigestOf(payload: Uint8Array): RollingHash {
  const reader = new ByteReader(payload);
  const digest = new RollingHash();
  digest.addInteger(reader.u8());
  digest.addInteger(reader.u8());
  readRequestKey(reader);
  digest.addBytes(reader.raw(reader.remainingBytes));
  return digest;
}

/** A request that arrives with a request key. */
export interface RequestToDeduplicate {
  /** The hash of the request. */
  readonly digest: RollingHash;
  /** The caller's credential, if authentication is enabled. */
  readonly owner?: string | undefined;
  /** The replicated time at which the request is applied. */
  readonly clockMs: number;
}

/** The result of looking up a request key. */
export type ReplyLookup =
  /** The request was executed before. */
  | { readonly kind: "cached"; readonly result: CacheableResult }
  /** The request was not executed, as far as the table knows. */
  | { readonly kind: "fresh" }
  /** The table has dropped the result, if there was one. */
  | { readonly kind: "expired" }
  /** The request with this idempotency key was executed, but the table has dropped its result. */
  | { readonly kind: "dropped" }
  /** The key belongs to another request. */
  | { readonly kind: "reused" };

/**
 * Compares a request with the cached reply under its request key. Returns the cached result, or
 * `reused` if their hashes differ, or if both have a credential and those differ.
 */
export function matchCachedReply(
  encoded: EncodedReply,
  { digest, owner }: RequestToDeduplicate,
): ReplyLookup {
  const kept = readCachedReply(
    new ByteReader(typeof encoded === "string" ? bytesOf(encoded) : encoded),
  );
  const isForeign = kept.owner !== undefined && owner !== undefined && kept.owner !== owner;
  if (isForeign || !kept.digest.equals(digest)) return { kind: "reused" };
  return { kind: "cached", result: kept.result };
}

/**
 * Returns the size of the keys and values in a reply. Before version 3 of the state, evictions
 * depend on this size instead of on memory.
 */
export function replyKeyAndValueBytesOf({ result }: CachedReply): number {
  return result.kind === "committed" ? resultsSizeBytes(result.results) : 0;
}

/** Returns the memory of a reply. */
export function encodedReplyMemoryBytes(encoded: EncodedReply): number {
  const bufferBytes = typeof encoded === "string" ? 0 : HEAP_OVERHEAD_BYTES_BY_ITEM.buffer;
  return encoded.length + HEAP_OVERHEAD_BYTES_BY_ITEM.reply + bufferBytes;
}

/** Encodes a reply for the cache. The result shares no memory with anything else. */
export function encodeReply({ digest, owner, result }: CachedReply): EncodedReply {
  scratchWriter.clear();
  digest.writeTo(scratchWriter);
  if (owner !== undefined) {
    scratchWriter.u8(CALLER_CREDENTIAL_MARKER);
    scratchWriter.byteString(owner);
  }
  writeResult(scratchWriter, result);
  const bytes = scratchWriter.peek(0);
  return bytes.length <= REPLY_AS_STRING_BYTES_MAX ? toBinaryString(bytes) : bytes.slice();
}

/** Writes a reply into a snapshot. */
export function writeCachedReply(writer: ByteWriter, encoded: EncodedReply): void {
  if (typeof encoded !== "string") return writer.raw(encoded);
  for (let at = 0; at < encoded.length; at++) writer.u8(encoded.charCodeAt(at));
}

/**
 * Reads what {@linkcode writeCachedReply} wrote.
 *
 * @throws {DecodeError} if the next bytes are not a reply, or its result is not cacheable
 */
export function readCachedReply(reader: ByteReader): CachedReply {
  const digest = RollingHash.readFrom(reader);
  const owner = reader.skip(CALLER_CREDENTIAL_MARKER)
    ? reader.byteString(CALLER_FIELD_BYTES_MAX)
    : undefined;
  const result = readResult(reader);
  if (!isCacheable(result)) return reader.fail("Cached result is not of a cacheable kind");
  if (result.replayed !== undefined) return reader.fail("Cached result is marked as replayed");
  return { digest, owner, result };
}

/**
 * Writes a reply that may be missing into a snapshot. Null means that it was dropped, and undefined
 * that its request was not executed.
 */
export function writeReplySlot(writer: ByteWriter, encoded: EncodedReply | null | undefined): void {
  if (encoded === undefined) return writer.flag(false);
  if (encoded === null) return writer.u8(DROPPED_REPLY_TAG);
  writer.flag(true);
  writeCachedReply(writer, encoded);
}

/** Reads what {@linkcode writeReplySlot} wrote. */
export function readReplySlot(reader: ByteReader): CachedReply | null | undefined {
  if (reader.skip(DROPPED_REPLY_TAG)) return null;
  return reader.flag() ? readCachedReply(reader) : undefined;
}

/**
 * The first byte of a slot whose request was executed, but whose reply was dropped. Other slots begin
 * with 0 or 1. Used from version 3 on.
 */
const DROPPED_REPLY_TAG = 2;

/**
 * A marker byte that says that the caller's credential follows in an encoded reply. No encoded
 * result begins with this byte.
 */
const CALLER_CREDENTIAL_MARKER = 0xff;

const REPLY_AS_STRING_BYTES_MAX = 256;
const scratchWriter = new ByteWriter(REPLY_AS_STRING_BYTES_MAX);
