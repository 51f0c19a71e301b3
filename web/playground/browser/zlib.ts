// A browser replacement for `crc32` of `node:zlib`, which the store and the framing of peer messages
// use.

const CRC32_TABLE = Uint32Array.from({ length: 256 }, (_, byte) => {
  let rest = byte;
  for (let bit = 0; bit < 8; bit++) rest = rest & 1 ? 0xedb88320 ^ rest >>> 1 : rest >>> 1;
  return rest;
});

/** The CRC-32 of `node:zlib`. */
export function crc32(bytes: Uint8Array, start = 0): number {
  let rest = ~start;
  for (const byte of bytes) rest = CRC32_TABLE[(rest ^ byte) & 0xff]! ^ rest >>> 8;
  return ~rest >>> 0;
}
