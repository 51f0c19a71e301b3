// Converts UTF-8 to lower case for a case-insensitive search. Each letter keeps its length in
// bytes, so the offset of a match is also valid in the stored value.

/** The first code point with three bytes in UTF-8. Latin, Greek, Cyrillic and Armenian come before it. */
const TWO_BYTES_END = 0x800;

let lowerCases: Uint16Array | undefined;

/** Returns a copy of UTF-8 in which the letters of one or two bytes are in lower case. */
export function foldCase(bytes: Uint8Array): Uint8Array {
  const table = lowerCases ??= Uint16Array.from(
    { length: TWO_BYTES_END },
    (_, point) => lowerCaseOf(point),
  );
  const folded = new Uint8Array(bytes);
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at]!;
    if (byte < 0x80) folded[at] = table[byte]!;
    else if (byte >= 0xc2 && byte < 0xe0 && (bytes[at + 1]! & 0xc0) === 0x80) {
      const point = table[(byte & 0x1f) << 6 | bytes[at + 1]! & 0x3f]!;
      folded[at] = 0xc0 | point >> 6;
      folded[++at] = 0x80 | point & 0x3f;
    }
  }
  return folded;
}

function lowerCaseOf(point: number): number {
  // By way of upper case, both forms of the Greek sigma become one.
  const lower = String.fromCharCode(point).toUpperCase().toLowerCase();
  const code = lower.charCodeAt(0);
  const keepsLength = lower.length === 1 && code < TWO_BYTES_END && code < 0x80 === point < 0x80;
  return keepsLength ? code : point;
}
