// Decodes the Huffman code of HTTP/2 (RFC 7541, appendix B). It is canonical: the lengths define it.

/** Returns the decoded bytes as a binary string, or null if the code or its padding is invalid. */
export function decodeHuffman(bytes: Uint8Array): string | null {
  let text = "";
  let code = 0;
  let length = 0;
  for (const byte of bytes) {
    for (let bit = 7; bit >= 0; bit--) {
      code = code << 1 | byte >> bit & 1;
      const { first, symbols } = SYMBOLS_BY_CODE_LENGTH[++length]!;
      if (code - first >= symbols.length) continue;
      const symbol = symbols[code - first]!;
      if (symbol === END_OF_STRING) return null;
      text += String.fromCharCode(symbol);
      code = length = 0;
    }
  }
  return length < 8 && code === (1 << length) - 1 ? text : null;
}

const END_OF_STRING = 256;

/** The length in bits of each symbol's Huffman code. */
// deno-fmt-ignore
const CODE_BITS_BY_SYMBOL = [
  13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28,
  28, 28, 28, 28, 28, 28, 28, 28, 6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5,
  6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10, 13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7,
  7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6, 15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5,
  6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28, 20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23,
  23, 23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24, 22, 21, 20,
  22, 22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22,
  22, 23, 22, 22, 23, 26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26,
  27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27, 20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25,
  25, 24, 24, 26, 23, 26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26, 30,
];

/** For each code length, the symbols of that length. Their codes count up from `first`. */
const SYMBOLS_BY_CODE_LENGTH: { readonly first: number; readonly symbols: readonly number[] }[] =
  [];
for (let length = 0, first = 0; length <= 30; length++) {
  const symbols = [...CODE_BITS_BY_SYMBOL.keys()].filter((symbol) =>
    CODE_BITS_BY_SYMBOL[symbol] === length
  );
  SYMBOLS_BY_CODE_LENGTH.push({ first, symbols });
  first = (first + symbols.length) * 2;
}
