// Encodes and decodes the header fields of HTTP/2 (RFC 7541).

import { ByteReader, type ByteWriter, toBinaryString } from "@raftkv/core/codec";
import { decodeHuffman } from "./huffman.ts";

export interface DecodedHeaderField {
  readonly name: string;
  readonly value: string;
  /**
   * Whether HTTP allows the characters of name and value. It is stored, so that a field in the
   * HPACK table is checked only once.
   */
  readonly isValid: boolean;
}

/** Decodes the HPACK header blocks of one connection. It must be given all of them, in order. */
export class HpackDecoder {
  /** The dynamic table, newest first. */
  readonly #table: DecodedHeaderField[] = [];
  #sizeBytes = 0;
  #sizeBytesMax = TABLE_BYTES_MAX;

  /**
   * The last block and its decoded fields, if the block was small and did not change the dynamic table.
   */
  #last: { readonly block: string; readonly fields: readonly DecodedHeaderField[] } | null = null;

  /**
   * Decodes a header block. Many clients repeat their last block, for which the same array is
   * returned again.
   *
   * @throws {DecodeError} if the block is malformed; the connection cannot go on then
   */
  decode(block: Uint8Array): readonly DecodedHeaderField[] {
    if (this.#last !== null && equalsBinaryString(block, this.#last.block)) {
      return this.#last.fields;
    }
    const newest = this.#table[0];
    const sizeBytes = this.#sizeBytes;
    const fields = this.#readFields(new ByteReader(block));
    const isRepeatable = block.length <= CACHED_BLOCK_BYTES_MAX && this.#table[0] === newest &&
      this.#sizeBytes === sizeBytes;
    this.#last = isRepeatable ? { block: toBinaryString(block), fields } : null;
    return fields;
  }

  #readFields(reader: ByteReader): readonly DecodedHeaderField[] {
    const fields: DecodedHeaderField[] = [];
    while (reader.remainingBytes > 0) {
      const first = reader.u8();
      if (first >= 0x80) fields.push(this.#fieldAt(reader, readInteger(reader, first, 0x7f)));
      else if (first >= 0x40) {
        const field = this.#readLiteral(reader, readInteger(reader, first, 0x3f));
        fields.push(field);
        this.#table.unshift(field);
        this.#sizeBytes += tableEntrySize(field);
      } else if (first >= 0x20) {
        this.#sizeBytesMax = readInteger(reader, first, 0x1f);
        if (fields.length > 0 || this.#sizeBytesMax > TABLE_BYTES_MAX) {
          reader.fail("Size of the table is invalid");
        }
      } else fields.push(this.#readLiteral(reader, readInteger(reader, first, 0x0f)));
      while (this.#sizeBytes > this.#sizeBytesMax) {
        this.#sizeBytes -= tableEntrySize(this.#table.pop()!);
      }
    }
    return fields;
  }

  #readLiteral(reader: ByteReader, nameIndex: number): DecodedHeaderField {
    const name = nameIndex === 0 ? readString(reader) : this.#fieldAt(reader, nameIndex).name;
    const value = readString(reader);
    return {
      name,
      value,
      isValid: HEADER_NAME_PATTERN.test(name) && !INVALID_HEADER_VALUE_PATTERN.test(value),
    };
  }

  #fieldAt(reader: ByteReader, index: number): DecodedHeaderField {
    const field = index <= STATIC_TABLE.length
      ? STATIC_TABLE[index - 1]
      : this.#table[index - 1 - STATIC_TABLE.length];
    return field ?? reader.fail("Index is not in the table");
  }
}

/**
 * Encodes the HPACK header blocks of one connection, which must all be sent in order. The first value
 * of each header name that fits enters the dynamic table and stays there, since most headers of a
 * response repeat those of the last one.
 */
export class HpackEncoder {
  /** The value of each name in the table, and the number of fields that were added before it. */
  readonly #table = new Map<string, { readonly value: string; readonly position: number }>();
  #freeBytes = TABLE_BYTES_MAX;
  #mustClear = false;

  /**
   * Applies the client's limit on the size of the dynamic table. If that is below the default, the
   * encoder stops using the table.
   */
  limitTable(sizeBytes: number): void {
    if (sizeBytes >= TABLE_BYTES_MAX) return;
    this.#table.clear();
    this.#freeBytes = 0;
    this.#mustClear = true;
  }

  /** Writes a block that begins with a status, unless that is null. */
  encode(
    writer: ByteWriter,
    status: number | null,
    fields: Readonly<Record<string, string>>,
  ): void {
    if (this.#mustClear) writer.u8(CLEAR_TABLE_INSTRUCTION);
    this.#mustClear = false;
    if (status === 200) writer.u8(0x80 | STATUS_200_INDEX);
    else if (status !== null) this.#writeField(writer, ":status", `${status}`);
    for (const name in fields) this.#writeField(writer, name, fields[name]!);
  }

  #writeField(writer: ByteWriter, name: string, value: string): void {
    const known = this.#table.get(name);
    if (known === undefined) {
      const sizeBytes = tableEntrySize({ name, value });
      const fits = sizeBytes <= Math.min(this.#freeBytes, TABLE_ENTRY_BYTES_MAX);
      if (fits) {
        this.#freeBytes -= sizeBytes;
        this.#table.set(name, { value, position: this.#table.size });
      }
      writer.u8(fits ? 0x40 : 0);
      writeString(writer, name);
    } else {
      const index = STATIC_TABLE.length + this.#table.size - known.position;
      if (known.value === value) return writeInteger(writer, index, { first: 0x80, mask: 0x7f });
      writeInteger(writer, index, { first: 0, mask: 0x0f });
    }
    writeString(writer, value);
  }
}

/** Writes an integer that begins in the bits `mask` of a byte with the other bits of `first` (section 5.1). */
function writeInteger(
  writer: ByteWriter,
  value: number,
  { first, mask }: { readonly first: number; readonly mask: number },
): void {
  writer.u8(first | Math.min(value, mask));
  if (value >= mask) writer.varint(value - mask);
}

function writeString(writer: ByteWriter, text: string): void {
  if (text.length < 0x7f) return writer.byteString(text);
  writer.u8(0x7f);
  writer.varint(text.length - 0x7f);
  for (let at = 0; at < text.length; at++) writer.u8(text.charCodeAt(at));
}

/** Reads an integer that begins in the bits `mask` of its first byte (section 5.1). */
function readInteger(reader: ByteReader, first: number, mask: number): number {
  return (first & mask) < mask ? first & mask : mask + reader.varint();
}

function readString(reader: ByteReader): string {
  const first = reader.u8();
  const bytes = reader.raw(readInteger(reader, first, 0x7f));
  return first < 0x80
    ? toBinaryString(bytes)
    : decodeHuffman(bytes) ?? reader.fail("Huffman code is invalid");
}

function equalsBinaryString(bytes: Uint8Array, text: string): boolean {
  if (bytes.length !== text.length) return false;
  for (let at = 0; at < bytes.length; at++) if (bytes[at] !== text.charCodeAt(at)) return false;
  return true;
}

function tableEntrySize({ name, value }: Pick<DecodedHeaderField, "name" | "value">): number {
  return name.length + value.length + 32;
}

/**
 * The HPACK instruction that sets the dynamic table's size to 0, which satisfies any limit of the
 * client.
 */
const CLEAR_TABLE_INSTRUCTION = 0x20;
const STATUS_200_INDEX = 8;
const TABLE_ENTRY_BYTES_MAX = 256;
const CACHED_BLOCK_BYTES_MAX = 256;
const TABLE_BYTES_MAX = 4_096;
const HEADER_NAME_PATTERN = /^:?[a-z\d_!#$%&'*+.^`|~-]{1,256}$/;
const INVALID_HEADER_VALUE_PATTERN = /[^\t\x20-\x7e\x80-\xff]|^[ \t]|[ \t]$/;

/** The static table (appendix A). */
// deno-fmt-ignore
const STATIC_TABLE: readonly DecodedHeaderField[] = [
  ":authority", ":method=GET", ":method=POST", ":path=/", ":path=/index.html", ":scheme=http",
  ":scheme=https", ":status=200", ":status=204", ":status=206", ":status=304", ":status=400",
  ":status=404", ":status=500", "accept-charset", "accept-encoding=gzip, deflate",
  "accept-language", "accept-ranges", "accept", "access-control-allow-origin", "age", "allow",
  "authorization", "cache-control", "content-disposition", "content-encoding", "content-language",
  "content-length", "content-location", "content-range", "content-type", "cookie", "date", "etag",
  "expect", "expires", "from", "host", "if-match", "if-modified-since", "if-none-match",
  "if-range", "if-unmodified-since", "last-modified", "link", "location", "max-forwards",
  "proxy-authenticate", "proxy-authorization", "range", "referer", "refresh", "retry-after",
  "server", "set-cookie", "strict-transport-security", "transfer-encoding", "user-agent", "vary",
  "via", "www-authenticate",
].map((field) => field.split("=")).map(([name = "", value = ""]) => ({ name, value, isValid: true }));
