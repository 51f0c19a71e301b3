// The cursor of a list: opaque text that holds the range, the revision and the last key of the
// page. It needs no signature: a forged cursor can only list what its client may list anyway.
//
// ```text
// version u8 = 2, descending flag, revision varint, start, end flag, [end], last key
// ```
//
// Nodes still read version 1, which has a prefix and no revision:
//
// ```text
// version u8 = 1, prefix length u16 big-endian, the last key (which begins with the prefix)
// ```

import { ApiError } from "@raftkv/core/api";
import { ByteReader, ByteWriter, DecodeError } from "@raftkv/core/codec";
import {
  type Key,
  type KeyRange,
  parseKey,
  prefixEnd,
  STORED_KEY_BYTES_MAX,
} from "@raftkv/core/kv";

/** A decoded page cursor: the list's range, order and revision, and the last key returned. */
export interface PagePosition extends KeyRange {
  /** Whether the list is in descending order. */
  readonly descending: boolean;
  /** The revision of the list; undefined for the present one. */
  readonly revision: number | undefined;
  /** The last key of the page. */
  readonly last: Key;
}

/** Encodes a position as text for URLs. */
export function encodePageCursor(position: PagePosition & { readonly revision: number }): string {
  const { descending, revision, start, end, last } = position;
  const writer = new ByteWriter();
  writer.u8(CURSOR_FORMAT_VERSION);
  writer.flag(descending);
  writer.varint(revision);
  writer.byteString(start);
  writer.flag(end !== null);
  if (end !== null) writer.byteString(end);
  writer.byteString(last);
  return toBase64Url(writer.finish());
}

/**
 * Decodes a cursor and checks that it belongs to the requested list.
 *
 * @throws {ApiError} `invalid_cursor`
 */
export function requirePageCursorOfList(
  text: string,
  list: KeyRange & { readonly descending: boolean },
): PagePosition {
  const position = parsePageCursorOrNull(text);
  if (position === null) {
    throw new ApiError("invalid_cursor", "The cursor was not made by this API.");
  }
  const { start, end, descending, last } = position;
  if (start !== list.start || end !== list.end || descending !== list.descending) {
    throw new ApiError("invalid_cursor", "The cursor belongs to another list.");
  }
  if (last < start || (end !== null && last >= end)) {
    throw new ApiError("invalid_cursor", "The cursor points outside its list.");
  }
  return position;
}

/** Decodes a cursor; null unless the text is exactly what a node would encode. */
function parsePageCursorOrNull(text: string): PagePosition | null {
  try {
    const bytes = Uint8Array.fromBase64(text, { alphabet: "base64url" });
    if (toBase64Url(bytes) !== text) return null;
    const reader = new ByteReader(bytes);
    const version = reader.u8();
    return version === CURSOR_FORMAT_VERSION
      ? readPosition(reader)
      : version === 1
      ? readVersion1Position(bytes)
      : null;
  } catch (error) {
    if (error instanceof DecodeError || error instanceof SyntaxError) return null;
    throw error;
  }
}

function readPosition(reader: ByteReader): PagePosition {
  const descending = reader.flag();
  const revision = reader.varint();
  const start = readKey(reader);
  const end = reader.flag() ? readKey(reader) : null;
  const last = readKey(reader);
  reader.end();
  return { descending, revision, start, end, last };
}

function readVersion1Position(bytes: Uint8Array): PagePosition | null {
  const [, high = 0, low = 0] = bytes;
  const last = parseKey(bytes.subarray(3));
  const prefixBytes = high << 8 | low;
  if (last === null || prefixBytes > last.length) return null;
  const start = last.slice(0, prefixBytes) as Key;
  return { descending: false, revision: undefined, start, end: prefixEnd(start), last };
}

function toBase64Url(bytes: Uint8Array): string {
  return bytes.toBase64({ alphabet: "base64url", omitPadding: true });
}

function readKey(reader: ByteReader): Key {
  return reader.byteString(STORED_KEY_BYTES_MAX) as Key;
}

const CURSOR_FORMAT_VERSION = 2;
