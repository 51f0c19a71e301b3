// The id of a store: 64 random bits as 16 hex digits. The id of a cluster is computed from its
// settings, so a cluster that lost its data and restarted empty has the same cluster id as before.
// The store id tells the two apart.

import type { ByteReader } from "../codec/byte_reader.ts";
import type { ByteWriter } from "../codec/byte_writer.ts";
import type { Random } from "../random.ts";

const ID_BYTES = 8;

/** Generates a random store id: 16 hex digits. */
export function generateStoreId(random: Random): string {
  return Uint8Array.from({ length: ID_BYTES }, () => Math.floor(random() * 256)).toHex();
}

/** Writes a store id as 8 bytes. */
export function writeStoreId(writer: ByteWriter, id: string): void {
  writer.raw(Uint8Array.fromHex(id));
}

/** Reads what {@linkcode writeStoreId} wrote. */
export function readStoreId(reader: ByteReader): string {
  return reader.raw(ID_BYTES).toHex();
}
