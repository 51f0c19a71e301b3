// Binary strings, in which each character is one byte. `<` compares them by their bytes, and the
// engine stores them with one byte a character.

// The arguments of a call are on the stack, so long strings are built in chunks.
const FROM_CHAR_CODE_CHUNK_BYTES = 4_096;

/**
 * A scratch array of character codes. It is reused for the next chunk of the same size, because it
 * takes eight times as much memory as the string itself.
 */
let scratchCharCodes: number[] = [];

/** Returns `bytes[start..end)` as a binary string. */
export function toBinaryString(bytes: Uint8Array, start = 0, end: number = bytes.length): string {
  let text = "";
  for (let from = start; from < end; from += FROM_CHAR_CODE_CHUNK_BYTES) {
    const size = Math.min(FROM_CHAR_CODE_CHUNK_BYTES, end - from);
    // `apply` is three times as fast with a plain array as with a typed array.
    if (scratchCharCodes.length !== size) scratchCharCodes = new Array<number>(size);
    const units = scratchCharCodes;
    for (let i = 0; i < size; i++) units[i] = bytes[from + i]!;
    const chunk = String.fromCharCode.apply(null, units);
    text = from === start ? chunk : text + chunk;
  }
  return text;
}

/** Returns the bytes of a binary string. */
export function bytesOf(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  copyBinaryString(text, bytes, { offset: 0 });
  return bytes;
}

/** Copies a binary string into `target` at an offset, and returns the offset after it. */
export function copyBinaryString(
  text: string,
  target: Uint8Array,
  { offset }: { readonly offset: number },
): number {
  const { length } = text;
  for (let i = 0; i < length; i++) target[offset + i] = text.charCodeAt(i);
  return offset + length;
}
