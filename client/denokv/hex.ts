/**
 * Binary strings as hexadecimal digits.
 *
 * @module
 */

/** Returns two digits for each byte. */
export function toHex(bytes: string): string {
  return Array.from(bytes, (byte) => byte.charCodeAt(0).toString(16).padStart(2, "0")).join("");
}

/** Returns the bytes of an even number of digits. */
export function fromHex(digits: string): string {
  return digits.replace(/../g, (pair) => String.fromCharCode(parseInt(pair, 16)));
}
