/**
 * The part of `node:crypto` that the store uses, for browsers. Web Crypto has no synchronous digest.
 *
 * @module
 */

import { sha256 } from "@noble/hashes/sha2.js";

/** Creates a SHA-256 hash whose digest is hexadecimal. */
export function createHash(): { update(bytes: Uint8Array): void; digest(): string } {
  const hash = sha256.create();
  return { update: (bytes) => void hash.update(bytes), digest: () => hash.digest().toHex() };
}
