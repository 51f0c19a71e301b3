// The cursor of a list: opaque text that holds the range, the revision and the last key of the
// page. It needs no signature: a forged cursor can only list what its client may list anyway.
//
// ```text
// version u8 = 2, descending flag, revision varint, start, end flag, [end], last key
// ```

import { ApiError } from "@raftkv/core/api";
import { ByteReader, ByteWriter, DecodeError } from "@raftkv/core/codec";
import { type Key, type KeyRange, STORED_KEY_BYTES_MAX } from "@raftkv/core/kv";

/** A decoded page cursor: the list's range, order and revision, and the last key returned. */
interface PagePosition extends KeyRange {
  /** Whether the list is in descending order. */
  readonly descending: boolean;
  /** The revision of the list. */
  readonly revision: number;
  /** The last key of the page. */
  readonly last: Key;
}

/** Encodes a position as text for URLs. */
export function encodePageCursor(position: PagePosition): string {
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
    return reader.u8() === CURSOR_FORMAT_VERSION ? readPosition(reader) : null;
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

function toBase64Url(bytes: Uint8Array): string {
  return bytes.toBase64({ alphabet: "base64url", omitPadding: true });
}

function readKey(reader: ByteReader): Key {
  return reader.byteString(STORED_KEY_BYTES_MAX) as Key;
}

const CURSOR_FORMAT_VERSION = 2;
