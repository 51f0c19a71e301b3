// Results of commands and their encoding. The leader sends them to other nodes, and the store caches
// them.
//
// ```text
// version u8 = 1, kind u8
//   1 committed                           revision varint, succeeded flag,
//                                         results (operation_result.ts)
//   2 replayed                            the first result, from its kind on
//   3 session_opened                      session varint, revision varint
//   4 refused                             reason u8, revision varint or 0
//   5 compacted                           compactRevision varint, revision varint
//   6 maintained                          revision varint
//   7 lease_granted, 9 lease_renewed      lease varint, ttlMs varint, revision varint
//   8 lease_revoked                       lease varint, deleted varint, revision varint
// ```

import { unreachable } from "../../assert.ts";
import { ByteReader } from "../../codec/byte_reader.ts";
import { ByteWriter } from "../../codec/byte_writer.ts";
import { EnumCodec } from "../../codec/enum_codec.ts";
import { type OperationResult, readResults, writeResults } from "./operation_result.ts";

/** The result of a command. */
export type CommandResult =
  | TxnResponse
  | SessionOpened
  | Compacted
  | Maintained
  | LeaseAnswer
  | Refused;

/**
 * A result that the store caches, so that a retry of the request gets the same result without being
 * executed.
 */
export type CacheableResult = TxnResponse | Compacted | LeaseAnswer | Refused;

/** The flag of a result that may come from the cache of replies instead of a new execution. */
export interface Replayable {
  /** Present if this is the cached result of an earlier execution. */
  readonly replayed?: true;
}

/** The result of a transaction. */
export interface TxnResponse extends Replayable {
  /** The kind of result. */
  readonly kind: "committed";
  /** The revision of the transaction, or the store's current one if it did not advance that. */
  readonly revision: number;
  /** Whether all comparisons were true. */
  readonly succeeded: boolean;
  /**
   * The results of the executed branch, one for each operation. An atomic write of Deno KV has none
   * if it succeeds, and otherwise one for each check.
   */
  readonly results: readonly OperationResult[];
}

/** The result of opening a session. */
export interface SessionOpened {
  /** The kind of result. */
  readonly kind: "session_opened";
  /** The id of the session. No other session ever has it. */
  readonly session: number;
  /** The revision of the store. */
  readonly revision: number;
}

/** The result of a compaction. */
export interface Compacted extends Replayable {
  /** The kind of result. */
  readonly kind: "compacted";
  /** The first readable revision. */
  readonly compactRevision: number;
  /** The revision of the store. */
  readonly revision: number;
}

/** The result of any of the leader's own maintenance commands. */
export interface Maintained {
  /** The kind of result. */
  readonly kind: "maintained";
  /** The revision of the store. */
  readonly revision: number;
}

/** The result of a lease command. */
export type LeaseAnswer = LeaseGranted | LeaseRevoked;

/** The result of granting or renewing a lease. */
export interface LeaseGranted extends Replayable {
  /** The kind of result. */
  readonly kind: "lease_granted" | "lease_renewed";
  /** The id of the lease. */
  readonly lease: number;
  /** The time to live from now on, in milliseconds. */
  readonly ttlMs: number;
  /** The revision of the store. */
  readonly revision: number;
}

/** The result of revoking a lease. */
export interface LeaseRevoked extends Replayable {
  /** The kind of result. */
  readonly kind: "lease_revoked";
  /** The id of the lease. */
  readonly lease: number;
  /** The number of deleted keys. They are deleted at one revision. */
  readonly deleted: number;
  /** The revision of the store. */
  readonly revision: number;
}

/** A command that failed without effect. */
export interface Refused extends Replayable {
  /** The kind of result. */
  readonly kind: "refused";
  /** The reason of the failure. */
  readonly reason: RefusalReason;
  /**
   * Present only if a compaction was refused: the first readable revision for the reason
   * `compacted`, and the store's current revision for `future_revision`.
   */
  readonly revision?: number;
}

/**
 * The reason why a command failed.
 * - `session_expired`: the session is unknown or expired, or the result of the sequence is no longer
 *   cached. The request may have taken effect earlier.
 * - `idempotency_key_reused`: the key, or the session's sequence number, belongs to another request.
 * - `response_dropped`: a request with this idempotency key was executed, but its result is no
 *   longer cached.
 * - `malformed`: the payload is not a valid command, or its kind needs a later state version.
 * - `compacted`: the revision is already compacted.
 * - `future_revision`: the revision is newer than the store's.
 * - `not_an_integer`: the value of an incremented key is not a 64-bit integer, or the types in a
 *   sum, minimum or maximum of Deno KV do not fit.
 * - `out_of_range`: the result of an increment or a sum is out of bounds.
 * - `range_too_large`: the transaction would delete, compare or return too much, or the history is
 *   too long for `raise_revision`.
 * - `lease_not_found`: the lease does not exist or has expired, or a put names the lease that the
 *   store created for another key's time to live.
 * - `lease_exists`: the lease id is in use.
 * - `lease_full`: the lease would have too many keys, or too many bytes of keys.
 * - `key_not_found`: a put would keep the value or the lease of a key that does not exist.
 */
export type RefusalReason =
  | "session_expired"
  | "malformed"
  | "compacted"
  | "future_revision"
  | "not_an_integer"
  | "out_of_range"
  | "range_too_large"
  | "lease_not_found"
  | "lease_exists"
  | "lease_full"
  | "key_not_found"
  | "idempotency_key_reused"
  | "response_dropped"
  | "unauthenticated"
  | "permission_denied"
  | "role_not_found"
  | "token_not_found"
  | "token_exists"
  | "auth_full";

/**
 * Whether the store caches this result for retries. Failures that depend on the state are cached
 * too. Otherwise a delayed duplicate of the request could take effect after its client was told
 * that nothing happened. Denials of access are not cached: each attempt is authorized anew.
 */
export function isCacheable(result: CommandResult): result is CacheableResult {
  switch (result.kind) {
    case "committed":
    case "compacted":
    case "lease_granted":
    case "lease_renewed":
    case "lease_revoked":
      return true;
    case "refused":
      return refusalDependsOnState(result.reason);
    case "session_opened":
    case "maintained":
      return false;
    default:
      return unreachable(result);
  }
}

/** Whether a refusal must be cached, because executing the same request later could succeed. */
function refusalDependsOnState(reason: RefusalReason): boolean {
  switch (reason) {
    case "future_revision":
    case "not_an_integer":
    case "out_of_range":
    case "range_too_large":
    case "lease_not_found":
    case "lease_exists":
    case "lease_full":
    case "key_not_found":
      return true;
    // These reasons are permanent: a retry fails in the same way.
    case "compacted":
    case "malformed":
    case "session_expired":
    case "idempotency_key_reused":
    case "response_dropped":
      return false;
    // These are decided before the cache is consulted, or arise from commands that have no request
    // key.
    case "unauthenticated":
    case "permission_denied":
    case "role_not_found":
    case "token_not_found":
    case "token_exists":
    case "auth_full":
      return false;
    default:
      return unreachable(reason);
  }
}

/** Encodes a result. */
export function encodeResult(result: CommandResult): Uint8Array {
  const writer = new ByteWriter(64);
  writer.u8(RESULT_FORMAT_VERSION);
  writeResult(writer, result);
  return writer.finish();
}

/** Writes a result without the version, as snapshots contain it. */
export function writeResult(writer: ByteWriter, result: CommandResult): void {
  if ("replayed" in result) writer.u8(REPLAYED_TAG);
  switch (result.kind) {
    case "committed":
      writer.u8(TXN_RESPONSE_TAG);
      writer.varint(result.revision);
      writer.flag(result.succeeded);
      writeResults(writer, result.results);
      break;
    case "session_opened":
      writer.u8(SESSION_OPENED_TAG);
      writer.varint(result.session);
      writer.varint(result.revision);
      break;
    case "refused":
      writer.u8(REFUSED_TAG);
      writer.u8(REFUSAL_REASON_TAGS.tagOf(result.reason));
      writer.varint(result.revision ?? 0);
      break;
    case "compacted":
      writer.u8(COMPACTED_TAG);
      writer.varint(result.compactRevision);
      writer.varint(result.revision);
      break;
    case "maintained":
      writer.u8(MAINTAINED_TAG);
      writer.varint(result.revision);
      break;
    case "lease_granted":
    case "lease_renewed":
      writer.u8(result.kind === "lease_granted" ? LEASE_GRANTED_TAG : LEASE_RENEWED_TAG);
      writer.varint(result.lease);
      writer.varint(result.ttlMs);
      writer.varint(result.revision);
      break;
    case "lease_revoked":
      writer.u8(LEASE_REVOKED_TAG);
      writer.varint(result.lease);
      writer.varint(result.deleted);
      writer.varint(result.revision);
      break;
    default:
      unreachable(result);
  }
}

/**
 * Decodes a result.
 *
 * @throws {DecodeError} if `bytes` are not a valid result
 */
export function decodeResult(bytes: Uint8Array): CommandResult {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== RESULT_FORMAT_VERSION) reader.fail("Result is of an unknown version");
  const result = readResult(reader);
  reader.end();
  return result;
}

function readTxnResponse(reader: ByteReader): TxnResponse {
  const revision = reader.varint();
  const succeeded = reader.flag();
  return { kind: "committed", revision, succeeded, results: readResults(reader, { revision }) };
}

/**
 * Reads what {@linkcode writeResult} wrote.
 *
 * @throws {DecodeError} if the next bytes are not a valid result
 */
export function readResult(reader: ByteReader): CommandResult {
  const kind = reader.u8();
  if (kind !== REPLAYED_TAG) return readResultOfKind(reader, kind);
  const first = readResultOfKind(reader, reader.u8());
  if (!isCacheable(first)) return reader.fail("Result is marked as replayed, but is not cacheable");
  return { ...first, replayed: true };
}

function readResultOfKind(reader: ByteReader, kind: number): CommandResult {
  switch (kind) {
    case TXN_RESPONSE_TAG:
      return readTxnResponse(reader);
    case SESSION_OPENED_TAG:
      return { kind: "session_opened", session: reader.varint(), revision: reader.varint() };
    case REFUSED_TAG: {
      const reason = REFUSAL_REASON_TAGS.nameOf(reader.u8()) ??
        reader.fail("Refusal has an unknown reason code");
      const revision = reader.varint();
      return { kind: "refused", reason, ...(revision === 0 ? {} : { revision }) };
    }
    case COMPACTED_TAG:
      return {
        kind: "compacted",
        compactRevision: reader.varint(),
        revision: reader.varint(),
      };
    case MAINTAINED_TAG:
      return { kind: "maintained", revision: reader.varint() };
    case LEASE_GRANTED_TAG:
      return { kind: "lease_granted", ...readLeaseGranted(reader) };
    case LEASE_RENEWED_TAG:
      return { kind: "lease_renewed", ...readLeaseGranted(reader) };
    case LEASE_REVOKED_TAG:
      return {
        kind: "lease_revoked",
        lease: reader.varint(),
        deleted: reader.varint(),
        revision: reader.varint(),
      };
    default:
      return reader.fail("Result is of an unknown kind");
  }
}

function readLeaseGranted(reader: ByteReader): Omit<LeaseGranted, "kind"> {
  return { lease: reader.varint(), ttlMs: reader.varint(), revision: reader.varint() };
}

const RESULT_FORMAT_VERSION = 1;
const TXN_RESPONSE_TAG = 1;
const REPLAYED_TAG = 2;
const SESSION_OPENED_TAG = 3;
const REFUSED_TAG = 4;
const COMPACTED_TAG = 5;
const MAINTAINED_TAG = 6;
const LEASE_GRANTED_TAG = 7;
const LEASE_REVOKED_TAG = 8;
const LEASE_RENEWED_TAG = 9;
const REFUSAL_REASON_TAGS = new EnumCodec<RefusalReason>({
  session_expired: 1,
  malformed: 2,
  compacted: 3,
  future_revision: 4,
  not_an_integer: 5,
  out_of_range: 6,
  range_too_large: 7,
  lease_not_found: 8,
  lease_exists: 9,
  lease_full: 10,
  idempotency_key_reused: 11,
  unauthenticated: 12,
  permission_denied: 13,
  role_not_found: 14,
  token_not_found: 15,
  token_exists: 16,
  auth_full: 17,
  key_not_found: 18,
  response_dropped: 19,
});
