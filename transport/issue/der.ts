// Writes the values of a certificate in DER (X.690).

/** Encodes a DER value: the tag, the length, and the concatenated `parts`. */
export function encodeTagged(
  tag: number,
  ...parts: readonly Iterable<number>[]
): Uint8Array<ArrayBuffer> {
  const content = parts.flatMap((part) => [...part]);
  const size = content.length;
  const length = size < 0x80 ? [size] : size < 0x100 ? [0x81, size] : [0x82, size >> 8, size];
  return Uint8Array.from([tag, ...length, ...content]);
}

/** Encodes a SEQUENCE. */
export function encodeSequence(...parts: readonly Iterable<number>[]): Uint8Array<ArrayBuffer> {
  return encodeTagged(0x30, ...parts);
}

/** Encodes an OBJECT IDENTIFIER, such as `2.5.4.3`, whose numbers are below 16,384. */
export function encodeOid(text: string): Uint8Array {
  const [first = 0, second = 0, ...others] = text.split(".").map(Number);
  const rest = others.flatMap((arc) => arc < 0x80 ? [arc] : [0x80 | arc >> 7, arc & 0x7f]);
  return encodeTagged(0x06, [40 * first + second], rest);
}

/** Encodes a time as RFC 5280, section 4.1.2.5 asks. */
export function encodeTime(atMs: number): Uint8Array {
  const text = new Date(atMs).toISOString().replace(/[-:T]|\.\d+/g, "");
  return text < "2050"
    ? encodeTagged(0x17, utf8BytesOf(text.slice(2)))
    : encodeTagged(0x18, utf8BytesOf(text));
}

/** Returns the bytes of a text. */
export function utf8BytesOf(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}
