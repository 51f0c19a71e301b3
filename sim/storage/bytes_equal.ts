/**
 * Compares two byte arrays: called for every entry that every node applies.
 *
 * @module
 */

/** Whether both have the same bytes. */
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
