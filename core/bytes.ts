/**
 * Joins and compares byte arrays, and converts binary strings to and from hexadecimal digits.
 *
 * @module
 */

/** Returns the bytes of all parts in one new array. */
export function concatBytes(parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const whole = new Uint8Array(parts.reduce((length, part) => length + part.length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}

/** Whether two arrays have the same bytes. */
export function bytesEqual(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  let at = 0;
  if (a.length > 256) {
    const left = new DataView(a.buffer, a.byteOffset, a.length);
    const right = new DataView(b.buffer, b.byteOffset, b.length);
    const last = a.length - 4;
    while (at <= last && left.getInt32(at, true) === right.getInt32(at, true)) at += 4;
  }
  for (; at < a.length; at++) if (a[at] !== b[at]) return false;
  return true;
}

// The mark lets a bundler leave the table out of the client, which does not use it.
const HEX_BY_BYTE = /* @__PURE__ */ Array.from(
  { length: 256 },
  (_, byte) => byte.toString(16).padStart(2, "0"),
);

/** Returns two hexadecimal digits for each character of a binary string. */
export function toHex(binary: string): string {
  let hex = "";
  for (let at = 0; at < binary.length; at++) hex += HEX_BY_BYTE[binary.charCodeAt(at)];
  return hex;
}

/** Returns the binary string of an even number of hexadecimal digits. */
export function fromHex(hex: string): string {
  let binary = "";
  for (let at = 0; at < hex.length; at += 2) {
    binary += String.fromCharCode(16 * hexDigitAt(hex, at) + hexDigitAt(hex, at + 1));
  }
  return binary;
}

function hexDigitAt(hex: string, at: number): number {
  const code = hex.charCodeAt(at);
  // Letters of either case have the bit 0x40, and their low four bits count from 1.
  return (code & 15) + (code >> 6) * 9;
}
