// Corruption on a disk while its node is down.

import { writtenBytesOf } from "../support/probes/written_bytes.ts";

/** A byte that was changed. */
export interface FlippedByte {
  /** The file's name. */
  readonly file: string;
  readonly offsetBytes: number;
}

/**
 * Distance from the end that the last batch never reaches: damage to it looks like a torn write.
 */
const LAST_BATCH_BYTES_MAX = 16_384;

/**
 * Flips a bit on the disk of a stopped node, in the newest entry that contains `text` and is not
 * among the last.
 *
 * @throws {Error} if there is none
 */
export async function flipByteIn(dataDir: string, text: string): Promise<FlippedByte> {
  const segments = [...Deno.readDirSync(dataDir)].map(({ name }) => name)
    .filter((name) => name.startsWith("wal-") && name.endsWith(".log"))
    .sort().reverse();
  for (const [place, file] of segments.entries()) {
    const path = `${dataDir}/${file}`;
    const bytes = await Deno.readFile(path);
    const writtenBytes = writtenBytesOf(bytes);
    const end = place === 0 ? writtenBytes - LAST_BATCH_BYTES_MAX : writtenBytes;
    const offsetBytes = new TextDecoder("latin1").decode(bytes.subarray(0, Math.max(0, end)))
      .lastIndexOf(text);
    if (offsetBytes < 0) continue;
    bytes[offsetBytes]! ^= 0x04;
    await Deno.writeFile(path, bytes);
    return { file, offsetBytes };
  }
  throw new Error(`Cannot flip a byte: No segment in "${dataDir}" holds "${text}"`);
}
