// Shows the readable parts of bytes on a terminal.

import { hexdumpRow } from "@raftkv/core/api/byte-text";
import { countWithNoun } from "../parse/units.ts";

/**
 * Returns bytes in one line: their number, and their text with a dot for all that is unreadable, as in
 * `9 bytes |k8s....v1|`.
 *
 * @param lengthMax The length after which the rest may be left out.
 */
export function formatBytesPreview(bytes: Uint8Array, lengthMax = Infinity): string {
  const text = decoder.decode(bytes.subarray(0, UTF_8_CHARACTER_BYTES_MAX * lengthMax));
  // Control characters, combining marks and right-to-left letters become dots too, because they
  // would displace the rest of the line.
  const readable = text.replace(
    /[^\p{L}\p{N}\p{P}\p{S} ]|[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufeff\ufffd\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]/gu,
    ".",
  );
  return `${countWithNoun(bytes.length, "byte")} |${readable}|`;
}

const UTF_8_CHARACTER_BYTES_MAX = 4;
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Returns the lines of `hexdump -C`, in which `*` stands for lines that repeat the one before. */
export function hexdump(bytes: Uint8Array, columns: number): readonly string[] {
  const rowBytes = hexdumpBytesPerRow(columns);
  const lines: string[] = [];
  let last = "";
  for (let offset = 0; offset < bytes.length; offset += rowBytes) {
    const row = hexdumpRow(bytes.subarray(offset, offset + rowBytes), { rowBytes });
    if (row !== last) lines.push(`${formatOffset(offset)}  ${row}`);
    else if (lines.at(-1) !== "*") lines.push("*");
    last = row;
  }
  return bytes.length === 0 ? [] : [...lines, formatOffset(bytes.length)];
}

/** Returns the lines of `hexdump -C` in which two values differ, marked with `-` and `+`. */
export function hexdumpDifference(
  [before, after]: readonly [Uint8Array, Uint8Array],
  columns: number,
): readonly string[] {
  const rowBytes = hexdumpBytesPerRow(columns - "- ".length);
  const lines: string[] = [];
  for (let offset = 0; offset < Math.max(before.length, after.length); offset += rowBytes) {
    const [old, current] = [before, after].map((bytes) =>
      hexdumpRow(bytes.subarray(offset, offset + rowBytes), { rowBytes })
    );
    const place = formatOffset(offset);
    if (old !== current) lines.push(`- ${place}  ${old}`, `+ ${place}  ${current}`);
  }
  return lines;
}

const OFFSET_DIGITS = 8;
const HEXDUMP_GROUP_BYTES = 8;
/** The width of a line with two groups. */
const WIDE_HEXDUMP_COLUMNS = 78;

function hexdumpBytesPerRow(columns: number): number {
  return columns < WIDE_HEXDUMP_COLUMNS ? HEXDUMP_GROUP_BYTES : 2 * HEXDUMP_GROUP_BYTES;
}

function formatOffset(offset: number): string {
  return offset.toString(16).padStart(OFFSET_DIGITS, "0");
}
