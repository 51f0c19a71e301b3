// The header of segments, snapshots, backups and the record of the last applied entry:
//
// ```text
// 0   magic     8 bytes, by kind of file
// 8   version   u32
// 12  size      u32     of the whole header
// 16  fields    ...     by kind of file
// -4  checksum  u32     of all bytes before it
// ```
//
// A later version may change everything after magic and version, including the checksum. Versions
// stay below 256, so that a higher number is recognized as corruption even if the rest of the
// header is corrupt too.

import { crc32 } from "node:zlib";
import { ByteReader, ByteWriter, DecodeError } from "@raftkv/core/codec";

/**
 * The version in file headers. Only segments for a later state machine version, and some backups,
 * have a higher one.
 */
export const FORMAT_VERSION = 1;

const PLAUSIBLE_VERSION_MAX = 255;

/** Maximum size of a file header. No larger one is written, so a reader needs no more bytes. */
export const HEADER_BYTES_MAX = 1_048_576;

/** Result of parsing a header. */
export type ParsedHeader<Fields> =
  | {
    readonly kind: "header";
    readonly fields: Fields;
    readonly sizeBytes: number;
    readonly checksum: number;
  }
  | { readonly kind: "newer"; readonly version: number }
  | { readonly kind: "damaged"; readonly offsetBytes: number; readonly reason: string };

/** Encodes a header with the given fields. */
export function encodeFileHeader(
  magic: string,
  writeFields: (writer: ByteWriter) => void,
  { version = FORMAT_VERSION }: { readonly version?: number } = {},
): Uint8Array {
  const writer = new ByteWriter(256);
  for (let i = 0; i < MAGIC_BYTES; i++) writer.u8(magic.charCodeAt(i));
  writer.u32(version);
  writer.u32(0);
  writeFields(writer);
  const sizeBytes = writer.sizeBytes + CHECKSUM_BYTES;
  if (sizeBytes > HEADER_BYTES_MAX) {
    throw new RangeError(`Cannot write a file header of ${sizeBytes} bytes`);
  }
  writer.setU32(SIZE_FIELD_OFFSET_BYTES, sizeBytes);
  writer.u32(crc32(writer.peek(0)));
  return writer.finish();
}

/** Parses the header at the start of `bytes`. */
export function parseFileHeader<Fields>(
  bytes: Uint8Array,
  { magic, readFields, versions = [FORMAT_VERSION] }: {
    readonly magic: string;
    readonly readFields: (reader: ByteReader, version: number) => Fields;
    /** The versions that this release reads. */
    readonly versions?: readonly number[];
  },
): ParsedHeader<Fields> {
  const reader = new ByteReader(bytes);
  try {
    for (let i = 0; i < MAGIC_BYTES; i++) {
      if (reader.u8() !== magic.charCodeAt(i)) {
        return corruptHeaderResult(i, "File is of another kind");
      }
    }
    const version = reader.u32();
    if (
      version === 0 ||
      versions.some((known) => known !== version && checksumMatchesWithVersion(bytes, known))
    ) {
      return corruptHeaderResult(
        MAGIC_BYTES,
        `Format version is ${version}, which the checksum contradicts`,
      );
    }
    if (version > PLAUSIBLE_VERSION_MAX) {
      return corruptHeaderResult(MAGIC_BYTES, `No format has the version ${version}`);
    }
    if (!versions.includes(version)) return { kind: "newer", version };
    const sizeBytes = reader.u32();
    if (sizeBytes < FIELDS_OFFSET_BYTES + CHECKSUM_BYTES || sizeBytes > bytes.length) {
      return corruptHeaderResult(
        SIZE_FIELD_OFFSET_BYTES,
        "Header extends past the end of the file",
      );
    }
    const fieldsEnd = sizeBytes - CHECKSUM_BYTES;
    const checksum = new ByteReader(bytes.subarray(fieldsEnd)).u32();
    if (checksum !== crc32(bytes.subarray(0, fieldsEnd))) {
      return corruptHeaderResult(0, "Checksum of the header does not match");
    }
    const fields = new ByteReader(bytes.subarray(FIELDS_OFFSET_BYTES, fieldsEnd));
    const header = { fields: readFields(fields, version), sizeBytes, checksum };
    fields.end();
    return { kind: "header", ...header };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return corruptHeaderResult(error.offsetBytes, error.reason);
  }
}

/**
 * Whether the header's checksum would match if its version field held `version`. If so, a different
 * value in that field is corruption, not a later format.
 */
function checksumMatchesWithVersion(bytes: Uint8Array, version: number): boolean {
  const sizeBytes = new ByteReader(bytes.subarray(SIZE_FIELD_OFFSET_BYTES)).u32();
  if (sizeBytes < FIELDS_OFFSET_BYTES + CHECKSUM_BYTES || sizeBytes > bytes.length) return false;
  const header = new ByteWriter(sizeBytes);
  header.raw(bytes.subarray(0, sizeBytes - CHECKSUM_BYTES));
  header.setU32(MAGIC_BYTES, version);
  const checksum = new ByteReader(bytes.subarray(sizeBytes - CHECKSUM_BYTES)).u32();
  return checksum === crc32(header.peek(0));
}

function corruptHeaderResult(
  offsetBytes: number,
  reason: string,
): { kind: "damaged"; offsetBytes: number; reason: string } {
  return { kind: "damaged", offsetBytes, reason };
}

const MAGIC_BYTES = 8;
const SIZE_FIELD_OFFSET_BYTES = 12;
const FIELDS_OFFSET_BYTES = 16;
const CHECKSUM_BYTES = 4;
