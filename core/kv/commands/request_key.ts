// Request keys. The store caches the result of a request under its key, so that a retry is not
// executed a second time.
//
// ```text
// once  u8: 0 none
//           1 session           session varint, sequence varint
//           2 idempotency key   the key, 1 to 255 bytes
// ```

import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import { LIMITS } from "../../limits.ts";

/** Identifies one request of a client, and stays the same when the client retries it. */
export type RequestKey = SessionRef | IdempotencyKeyRef;

/**
 * Identifies a request by its session and sequence number (thesis §6.3). The store never executes
 * the request twice, even after it has dropped the cached result.
 */
export interface SessionRef {
  /** The session's id. */
  readonly session: number;
  /** The request's number in the session, from 1 on. Each number is used for one request. */
  readonly sequence: number;
}

/**
 * An idempotency key that a client chose. Once the key has expired, the store treats it as new and
 * executes the request again.
 */
export interface IdempotencyKeyRef {
  /** The key: 1 to 255 visible ASCII characters. */
  readonly idempotencyKey: string;
}

/** Whether `text` is a valid idempotency key. */
export function isIdempotencyKey(text: string): boolean {
  return text.length <= LIMITS.idempotencyKeyBytesMax && VISIBLE_ASCII.test(text);
}

/** Writes a request key, or a zero byte if there is none. */
export function writeRequestKey(writer: ByteWriter, once: RequestKey | undefined): void {
  if (once === undefined) return writer.u8(NO_REQUEST_KEY_TAG);
  if ("idempotencyKey" in once) {
    writer.u8(IDEMPOTENCY_KEY_TAG);
    return writer.byteString(once.idempotencyKey);
  }
  writer.u8(SESSION_TAG);
  writer.varint(once.session);
  writer.varint(once.sequence);
}

/**
 * Reads what {@linkcode writeRequestKey} wrote.
 *
 * @throws {DecodeError} if the next bytes are not a valid request key
 */
export function readRequestKey(reader: ByteReader): { readonly once?: RequestKey } {
  switch (reader.u8()) {
    case NO_REQUEST_KEY_TAG:
      return {};
    case SESSION_TAG: {
      const session = reader.varint();
      const sequence = reader.varint();
      if (sequence === 0) reader.fail("Sequence number of a session request is 0");
      return { once: { session, sequence } };
    }
    case IDEMPOTENCY_KEY_TAG:
      return { once: { idempotencyKey: readIdempotencyKey(reader) } };
    default:
      return reader.fail("Request key is neither a session nor an idempotency key");
  }
}

/**
 * Reads an idempotency key.
 *
 * @throws {DecodeError} if the next bytes are not a valid idempotency key
 */
export function readIdempotencyKey(reader: ByteReader): string {
  const text = reader.byteString(LIMITS.idempotencyKeyBytesMax);
  if (!isIdempotencyKey(text)) reader.fail("Idempotency key is not visible ASCII");
  return text;
}

const NO_REQUEST_KEY_TAG = 0;
const SESSION_TAG = 1;
const IDEMPOTENCY_KEY_TAG = 2;
const VISIBLE_ASCII = /^[!-~]+$/;
