// Converts UTF-8 to lower case for a case-insensitive search. Each letter keeps its length in
// bytes, so the offset of a match is also valid in the stored value.

/** The first code point with three bytes in UTF-8. Latin, Greek, Cyrillic and Armenian come before it. */
const FIRST_THREE_BYTE_CODE_POINT = 0x800;

let lowerCaseTable: Uint16Array | undefined;

/** Returns a copy of UTF-8 in which the letters of one or two bytes are in lower case. */
export function foldCase(bytes: Uint8Array): Uint8Array {
  const table = lowerCaseTable ??= Uint16Array.from(
    { length: FIRST_THREE_BYTE_CODE_POINT },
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
  const keepsLength = lower.length === 1 && code < FIRST_THREE_BYTE_CODE_POINT &&
    code < 0x80 === point < 0x80;
  return keepsLength ? code : point;
}
