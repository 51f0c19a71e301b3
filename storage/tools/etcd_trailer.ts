// The trailer of a backup that is sent to an etcd client. Those clients accept a snapshot only if
// it has the size of etcd's own: a multiple of 512 bytes, followed by the SHA-256 of those bytes.

import { createHash, type Hash } from "node:crypto";
import { concatBytes } from "@raftkv/core/bytes";

const SECTOR_BYTES = 512;

/** Size of the SHA-256 digest that ends a snapshot for etcd's clients. */
export const ETCD_DIGEST_BYTES = 32;

/**
 * Returns the trailer that etcd's clients expect after a backup of `sizeBytes`: zeros up to a
 * multiple of 512 bytes, then the digest. `hash` has consumed the backup, and is not changed.
 */
export function etcdTrailerOf(sizeBytes: number, hash: Hash): Uint8Array {
  const zeros = new Uint8Array((SECTOR_BYTES - sizeBytes % SECTOR_BYTES) % SECTOR_BYTES);
  return concatBytes([zeros, Uint8Array.fromHex(hash.copy().update(zeros).digest("hex"))]);
}

/**
 * Yields the chunks of a backup, and then the trailer that etcd's clients expect. The digest is a
 * chunk of its own, as in etcd.
 */
export function* withEtcdTrailer(
  pieces: Iterable<Uint8Array>,
): Generator<{ readonly bytes: Uint8Array; readonly isLast: boolean }> {
  const hash = createHash("sha256");
  let sizeBytes = 0;
  for (const bytes of pieces) {
    hash.update(bytes);
    sizeBytes += bytes.length;
    yield { bytes, isLast: false };
  }
  const trailer = etcdTrailerOf(sizeBytes, hash);
  yield { bytes: trailer.subarray(0, -ETCD_DIGEST_BYTES), isLast: false };
  yield { bytes: trailer.subarray(-ETCD_DIGEST_BYTES), isLast: true };
}
