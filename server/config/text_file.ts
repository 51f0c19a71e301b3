/**
 * Turns the bytes of a file into text: UTF-16 if its byte-order mark says so, and otherwise UTF-8.
 *
 * @module
 */

import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";

/**
 * The largest file with settings, credentials or one value that is read. It exceeds the size of a
 * value, which is stored without the white space and the notation of its file.
 */
export const TEXT_FILE_BYTES_MAX: number = 8 * 2 ** 20;

/** The reason for refusing a larger file. */
export const TEXT_FILE_TOO_LARGE = "It is larger than 8 MiB";

/** The error for bytes that are no text. */
export class EncodingError extends Error {
  override readonly name = "EncodingError";

  /** @param start The first bytes of the file. */
  constructor(start: Uint8Array) {
    const known = BINARY_FORMATS.find(({ magic, at = 0 }) =>
      start.subarray(at, at + magic.length / 2).toHex() === magic
    );
    super(
      known?.message ??
        "The text has NUL, or is neither UTF-8 nor UTF-16 with a byte-order mark: Save it as " +
          "UTF-8, or convert it, as iconv -f WINDOWS-1252 -t UTF-8 does",
    );
  }
}

/** Files that are mistaken for text, by the bytes that they have at an offset, in hexadecimal. */
const BINARY_FORMATS: readonly { magic: string; at?: number; message: string }[] = [
  {
    magic: "504b0304",
    message: "This is a spreadsheet such as .xlsx or .ods, or another ZIP archive: " +
      "Save the sheet as CSV, or unpack the archive",
  },
  {
    magic: "d0cf11e0",
    message: "This is a spreadsheet such as .xls, or another Office file: Save the sheet as CSV",
  },
  ...[
    { name: "gzip", magic: "1f8b" },
    { name: "bzip2", magic: "314159265359", at: 4 },
    { name: "xz", magic: "fd377a585a00" },
    { name: "zstd", magic: "28b52ffd" },
    { name: "7z", magic: "377abcaf271c" },
    { name: "RAR", magic: "526172211a07" },
    { name: "tar", magic: "7573746172", at: 257 },
  ].map(({ name, ...place }) => ({
    ...place,
    message: `This is an archive in the format ${name}: Unpack it`,
  })),
];

/**
 * The use of a text.
 *
 * - `parsed` text has no NUL, which is what UTF-16 without its mark becomes.
 * - A `stored` text keeps NUL and the mark of UTF-8, so that it is read back as the same bytes.
 * - `pem` may have any bytes, since only its blocks of ASCII count.
 */
type TextUse = "parsed" | "stored" | "pem";

/**
 * Returns a function that decodes a file piece by piece, and throws an {@linkcode EncodingError}.
 *
 * @param start At least the first two bytes of the file, if it has them.
 */
export function createTextDecoder(
  start: Uint8Array,
  use: TextUse = "parsed",
): (bytes: Uint8Array, options?: { readonly stream: boolean }) => string {
  const encoding = getBOMEncoding(start) ?? "utf-8";
  const ignoreBOM = use === "stored" && encoding === "utf-8";
  const decoder = new TextDecoder(encoding, { fatal: use !== "pem", ignoreBOM });
  return (bytes, options) => {
    let text: string;
    try {
      text = decoder.decode(bytes, options);
    } catch {
      throw new EncodingError(start);
    }
    if (use === "parsed" && text.includes("\0")) throw new EncodingError(start);
    return text;
  };
}

/**
 * Decodes a whole file.
 *
 * @throws {EncodingError} if it is no text
 */
export function decodeText(bytes: Uint8Array, use?: TextUse): string {
  return createTextDecoder(bytes, use)(bytes);
}
