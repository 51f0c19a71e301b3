// Bytes beside their readable characters, as `hexdump -Cv` prints them.

/** The bytes in a line of `hexdump -C`, which has 78 columns. */
export const LINE_BYTES = 16;
/** The bytes in a line that fits a phone. */
export const SHORT_LINE_BYTES = 8;

/**
 * Formats a hex dump. Each line has an offset, the bytes in hexadecimal, and the same bytes as ASCII.
 */
export function hexdump(bytes: Uint8Array, lineBytes = LINE_BYTES): string {
  const isShort = lineBytes <= SHORT_LINE_BYTES;
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += lineBytes) {
    const line = bytes.subarray(at, at + lineBytes);
    const offset = at.toString(16).padStart(isShort ? 6 : 8, "0");
    const hex = line.toHex().replace(/../g, "$& ").padEnd(3 * lineBytes);
    const text = String.fromCharCode(...line).replace(/[^ -~]/g, ".");
    lines.push(
      isShort
        ? `${offset} ${hex}|${text}|`
        : `${offset}  ${hex.slice(0, HALF_LINE_CHARACTERS)} ${
          hex.slice(HALF_LINE_CHARACTERS)
        } |${text}|`,
    );
  }
  return lines.join("\n");
}

/** The width in characters of the first eight bytes of a line, after which there is an extra space. */
const HALF_LINE_CHARACTERS = 24;
