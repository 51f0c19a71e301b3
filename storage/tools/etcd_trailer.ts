// The end of a backup that etcd's clients save. They accept only a file whose size is that of their own:
// whole sectors, and the SHA-256 of these.

import { createHash, type Hash } from "node:crypto";
import { concatBytes } from "@raftkv/core/bytes";

const SECTOR_BYTES = 512;

/** The size of the digest. */
export const ETCD_DIGEST_BYTES = 32;

/** Returns the bytes that follow a backup of this size and hash: zeros to fill a sector, and the digest. */
export function etcdTrailerOf(sizeBytes: number, hash: Hash): Uint8Array {
  const zeros = new Uint8Array((SECTOR_BYTES - sizeBytes % SECTOR_BYTES) % SECTOR_BYTES);
  return concatBytes([zeros, Uint8Array.fromHex(hash.copy().update(zeros).digest("hex"))]);
}

/** Passes on the pieces of a backup, and then their trailer. The digest is a piece of its own, as in etcd. */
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
