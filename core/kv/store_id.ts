// The id of a store: 64 random bits as 16 hex digits. The id of a cluster is computed from its settings,
// so an empty store that follows a lost one has the same. The id of the store tells the two apart.

import type { ByteReader } from "../codec/byte_reader.ts";
import type { ByteWriter } from "../codec/byte_writer.ts";
import type { Random } from "../random.ts";

const ID_BYTES = 8;

/** Returns a new id. */
export function drawStoreId(random: Random): string {
  return Uint8Array.from({ length: ID_BYTES }, () => Math.floor(random() * 256)).toHex();
}

/** Writes an id as 8 bytes. */
export function writeStoreId(writer: ByteWriter, id: string): void {
  writer.raw(Uint8Array.fromHex(id));
}

/** Reads what {@linkcode writeStoreId} wrote. */
export function readStoreId(reader: ByteReader): string {
  return reader.raw(ID_BYTES).toHex();
}
