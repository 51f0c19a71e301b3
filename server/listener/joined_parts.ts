// Joins the parts of a body or a write in memory that can be freed.

import { allocateTransientBytes, ByteSlab, ByteWriter, freeIfTransient } from "@raftkv/core/codec";

/**
 * The most bytes that are copied in order to save a socket write. Copying this much costs about as
 * much as a write.
 */
export const JOINED_WRITE_BYTES_MAX = 262_144;

/** Returns the total size of all parts. */
export function totalBytesOfParts(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0);
}

/**
 * Groups consecutive parts so that each group has at most {@linkcode JOINED_WRITE_BYTES_MAX}. A larger
 * part is a group of its own.
 */
export function groupPartsForWrites(parts: readonly Uint8Array[]): Uint8Array[][] {
  const runs: Uint8Array[][] = [];
  let runBytes = Infinity;
  for (const part of parts) {
    runBytes += part.length;
    if (runBytes <= JOINED_WRITE_BYTES_MAX) runs.at(-1)!.push(part);
    else {
      runs.push([part]);
      runBytes = part.length;
    }
  }
  return runs;
}

/** Concatenates parts into a new buffer, which the caller may free. */
export function joinParts(parts: readonly Uint8Array[]): Uint8Array {
  const whole = joinSlab.keep(joinSlab.reserve(totalBytesOfParts(parts)));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}

const joinSlab = new ByteSlab();

/**
 * Returns a writer with the same content that can take `moreBytes` more. If it replaces `writer`
 * with a larger one, it frees the old memory.
 */
export function replaceWriterIfTooSmall(writer: ByteWriter, moreBytes: number): ByteWriter {
  const sizeBytes = writer.sizeBytes + moreBytes;
  if (sizeBytes <= SELF_GROWING_WRITER_BYTES_MAX) return writer;
  const written = writer.peek(0);
  if (sizeBytes <= written.buffer.byteLength) return writer;
  const larger = new ByteWriter(allocateTransientBytes(2 * sizeBytes));
  larger.raw(written);
  freeIfTransient(written);
  return larger;
}

/**
 * Up to this size, `replaceWriterIfTooSmall` lets a `ByteWriter` grow by itself, in ordinary memory that is never
 * freed explicitly.
 */
export const SELF_GROWING_WRITER_BYTES_MAX = 16_384;
