// The part of `node:crypto` that the store uses, for browsers. Web Crypto has no synchronous digest.

import { hmac } from "@noble/hashes/hmac.js";
import { sha256 } from "@noble/hashes/sha2.js";

/** Creates a SHA-256 hash whose digest is hexadecimal. */
export function createHash(): { update(bytes: Uint8Array): void; digest(): string } {
  const hash = sha256.create();
  return { update: (bytes) => void hash.update(bytes), digest: () => hash.digest().toHex() };
}

/** Creates an HMAC-SHA256 of one message, whose digest is bytes. */
export function createHmac(
  _algorithm: "sha256",
  secret: string,
): { update(message: Uint8Array): { digest(): Uint8Array } } {
  const key = new TextEncoder().encode(secret);
  return { update: (message) => ({ digest: () => hmac(sha256, key, message) }) };
}

/** Compares two arrays of equal length in constant time. */
export function timingSafeEqual(a: Uint8Array, b: Uint8Array): boolean {
  return a.reduce((difference, byte, at) => difference | (byte ^ b[at]!), 0) === 0;
}
