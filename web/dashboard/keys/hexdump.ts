// Bytes beside their readable characters, as `hexdump -Cv` prints them.

import { hexdumpRow } from "@raftkv/core/api/byte-text";

/** The bytes in a line of `hexdump -C`, which has 78 columns. */
export const LINE_BYTES = 16;
/** The bytes in a line that fits a phone. */
export const SHORT_LINE_BYTES = 8;

/**
 * Formats a hex dump. Each line has an offset, the bytes in hexadecimal, and the same bytes as ASCII.
 */
export function hexdump(bytes: Uint8Array, lineBytes = LINE_BYTES): string {
  const isShort = lineBytes <= SHORT_LINE_BYTES;
  const gap = isShort ? "" : " ";
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += lineBytes) {
    const offset = at.toString(16).padStart(isShort ? 6 : 8, "0");
    const row = hexdumpRow(bytes.subarray(at, at + lineBytes), { rowBytes: lineBytes, gap });
    lines.push(`${offset} ${gap}${row}`);
  }
  return lines.join("\n");
}
