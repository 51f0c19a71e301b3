// Libraries for the signatures that the runtime's handshake accepts and its `node:crypto` cannot
// verify: those of P-521 with SHA-256, which is OpenSSL's default, and of RSA above 4,096 bits.

import { p521 } from "@noble/curves/nist.js";
import { sha256, sha384, sha512 } from "@noble/hashes/sha2.js";
import { mgf1, PKCS1_SHA256, PKCS1_SHA384, PKCS1_SHA512, PSS } from "micro-rsa-dsa-dh/rsa.js";

/** A signature, with the signed bytes and the parameters of its algorithm. */
export interface SignedMessage {
  readonly hash: "sha256" | "sha384" | "sha512";
  /** The size of the salt of RSA-PSS; null for every other algorithm. */
  readonly saltBytes: number | null;
  readonly signed: Uint8Array;
  readonly signature: Uint8Array;
}

/** Verifies an ECDSA signature with SHA-256 against a P-521 public key. */
export function verifyP521(point: Uint8Array, { signed, signature }: SignedMessage): boolean {
  return p521.verify(signature, sha256(signed), point, {
    prehash: false,
    lowS: false,
    format: "der",
  });
}

/** Verifies an RSA signature against the public key with modulus `n` and exponent `e`. */
export function verifyRsa(
  key: { readonly n: bigint; readonly e: bigint },
  { hash, saltBytes, signed, signature }: SignedMessage,
): boolean {
  const digest = { sha256, sha384, sha512 }[hash];
  const scheme = saltBytes === null
    ? { sha256: PKCS1_SHA256, sha384: PKCS1_SHA384, sha512: PKCS1_SHA512 }[hash]
    : PSS(digest, mgf1(digest), saltBytes);
  return scheme.verify(key, signed, signature);
}
