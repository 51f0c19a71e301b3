/**
 * Shows bytes and their number to people, on the command line and in the dashboard.
 *
 * @module
 */

/**
 * Formats a line of `hexdump -C` without its offset: the bytes in hexadecimal, and then as ASCII.
 *
 * @param rowBytes The bytes of a full line, a multiple of eight. A shorter one is padded.
 * @param gap What follows each group of eight bytes, after its last space.
 */
export function hexdumpRow(
  row: Uint8Array,
  { rowBytes, gap = " " }: { readonly rowBytes: number; readonly gap?: string },
): string {
  const digits = row.toHex().replace(/../g, "$& ").padEnd(3 * rowBytes);
  const text = String.fromCharCode(...row).replace(/[^ -~]/g, ".");
  return `${digits.replace(/.{24}/g, (group) => group + gap)}|${text}|`;
}

/** Converts a number of bytes to the largest binary unit that it fills, up to GiB. */
export function inLargestUnit(bytes: number): { readonly size: number; readonly unit: string } {
  const power = [3, 2, 1].find((each) => bytes >= 1_024 ** each) ?? 0;
  return { size: bytes / 1_024 ** power, unit: ["B", "KiB", "MiB", "GiB"][power]! };
}
