// Decodes the bytes of a text file by its byte-order mark.

import { BadLine } from "../failures.ts";

/** The byte-order marks of UTF-16, which Windows programs and spreadsheets write. */
const UTF_16_MARKS: readonly (readonly [string, number, number])[] = [
  ["utf-16le", 0xff, 0xfe],
  ["utf-16be", 0xfe, 0xff],
];

/**
 * Decodes a text: UTF-16 if its byte-order mark says so, else UTF-8. The mark is no part of the
 * text.
 *
 * @throws {BadLine} for any other encoding
 */
export function decodeText(bytes: Uint8Array): string {
  const utf16 = detectUtf16Encoding(bytes);
  if (utf16 !== undefined) {
    try {
      return new TextDecoder(utf16, { fatal: true }).decode(bytes);
    } catch {
      throw new BadLine(1, "The UTF-16 text is invalid or cut off");
    }
  }
  if (bytes.length > 1 && (bytes[0] === 0) !== (bytes[1] === 0)) {
    throw new BadLine(1, "The text seems to be UTF-16, without the byte-order mark");
  }
  return decodeUtf8(bytes);
}

/** The name of the encoding if the bytes begin with the mark of UTF-16. */
export function detectUtf16Encoding(bytes: Uint8Array): string | undefined {
  const found = UTF_16_MARKS.find(([, first, second]) => bytes[0] === first && bytes[1] === second);
  return found?.[0];
}

/**
 * Decodes UTF-8, without its mark.
 *
 * @param firstLine The number of the line with which the bytes begin.
 * @throws {BadLine} if it is something else
 */
export function decodeUtf8(bytes: Uint8Array, firstLine = 1): string {
  try {
    return strictDecoder.decode(bytes);
  } catch {
    const at = firstInvalidUtf8Offset(bytes);
    const before = bytes.subarray(0, at);
    const line = before.reduce((count, byte) => byte === LINE_FEED ? count + 1 : count, firstLine);
    const column = at - before.lastIndexOf(LINE_FEED);
    const byte = (bytes[at] ?? 0).toString(16).toUpperCase();
    throw new BadLine(
      line,
      `Byte ${column} (0x${byte}) is not UTF-8: save the text as UTF-8, or convert it from its code page, as ` +
        "iconv -f WINDOWS-1252 -t UTF-8 does",
    );
  }
}

const LINE_FEED = 10;

/** Returns the offset of the first byte that is not valid UTF-8, found by binary search. */
function firstInvalidUtf8Offset(bytes: Uint8Array): number {
  const isValidUtf8 = (length: number, stream: boolean) => {
    try {
      new TextDecoder("utf-8", { fatal: true }).decode(bytes.subarray(0, length), { stream });
      return true;
    } catch {
      return false;
    }
  };
  let valid = 0;
  let wrong = bytes.length + 1;
  while (wrong - valid > 1) {
    const middle = Math.floor((valid + wrong) / 2);
    if (isValidUtf8(middle, true)) valid = middle;
    else wrong = middle;
  }
  // The valid part may end in the middle of a character, so go back to its start.
  while (!isValidUtf8(valid, false)) valid -= 1;
  return valid;
}

const strictDecoder = new TextDecoder("utf-8", { fatal: true });
