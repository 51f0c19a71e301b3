// The written length of a log segment.

/** Returns the end of the written bytes of a segment: blank bytes may follow. */
export function writtenBytesOf(bytes: Uint8Array): number {
  return bytes.findLastIndex((byte) => byte !== 0) + 1;
}
