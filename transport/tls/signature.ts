// Verifies the signature of a certificate. This file only picks the algorithm. `X509Certificate` is of
// no use here: it throws for P-521, accepts SHA-1, and prefers PEM that is hidden within DER.

import { Buffer } from "node:buffer";
import { constants, createPublicKey, verify } from "node:crypto";
import { invariant } from "@raftkv/core";
import type { Certificate } from "./certificate.ts";
import { contentOf, DerReader, parseUnsignedInteger, sequenceFieldReader, TAG } from "./der.ts";
import type { SignedMessage } from "./rare_signatures.ts";

/** The result of a verification. `unsupported` is for a weak or unknown algorithm or key. */
export type SignatureResult = "verified" | "wrong" | "unsupported";

let rareSignaturesModule: typeof import("./rare_signatures.ts") | undefined;

/**
 * Loads the libraries for the signatures that `node:crypto` cannot verify. Only a process with TLS
 * needs them. Until they are loaded, such signatures are reported as `wrong`.
 */
export async function loadSignatureLibraries(): Promise<void> {
  rareSignaturesModule ??= await import("./rare_signatures.ts");
}

/** Verifies that the key of `issuer` has signed `subject`. */
export function verifySignature(subject: Certificate, issuer: Certificate): SignatureResult {
  try {
    const scheme = parseSignatureScheme(subject.algorithm);
    const key = parsePublicKey(issuer.publicKey);
    if (scheme === null || key === null) return "unsupported";
    if (scheme.family !== key.family) return "wrong";
    return isMessageSignedByKey(key, { ...subject, ...scheme }) ? "verified" : "wrong";
  } catch {
    return "wrong";
  }
}

type KeyAlgorithmFamily = "rsa" | "ecdsa" | "ed25519";

interface SignatureScheme extends Pick<SignedMessage, "hash" | "saltBytes"> {
  readonly family: KeyAlgorithmFamily;
}

interface ParsedPublicKey {
  readonly family: KeyAlgorithmFamily;
  /** The SubjectPublicKeyInfo. */
  readonly encoded: Uint8Array;
  /** The point, if the key is on P-521. */
  readonly p521?: Uint8Array;
  /** The modulus and exponent, if this is an RSA key that is too large for the runtime. */
  readonly large?: { readonly n: bigint; readonly e: bigint };
}

function isMessageSignedByKey(
  { family, encoded, p521, large }: ParsedPublicKey,
  what: SignedMessage,
): boolean {
  const { hash, saltBytes, signed, signature } = what;
  if (large !== undefined || (p521 !== undefined && hash === "sha256")) {
    invariant(
      rareSignaturesModule !== undefined,
      "the libraries are loaded before the first check",
    );
    return large === undefined
      ? rareSignaturesModule.verifyP521(p521!, what)
      : rareSignaturesModule.verifyRsa(large, what);
  }
  const key = createPublicKey({ key: Buffer.from(encoded), format: "der", type: "spki" });
  const pss = { key, padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: saltBytes ?? 0 };
  return verify(
    family === "ed25519" ? null : hash,
    signed,
    saltBytes === null ? key : pss,
    signature,
  );
}

function parseSignatureScheme(algorithm: Uint8Array): SignatureScheme | null {
  const fields = sequenceFieldReader(algorithm);
  const id = fields.next(TAG.oid).content.toHex();
  if (id !== RSA_PSS_OID) {
    const [family, hash] = SIGNATURE_SCHEMES_BY_OID.get(id) ?? [];
    return family === undefined || hash === undefined ? null : { family, hash, saltBytes: null };
  }
  // RFC 4055, section 3.1. A mask with another hash than that of the message does not verify.
  const parameters = sequenceFieldReader(fields.next().encoded);
  const [digest, _mask, salt] = [0xa0, 0xa1, 0xa2].map((tag) => parameters.optional(tag));
  const hash = digest &&
    HASH_NAMES_BY_DIGEST_OID.get(sequenceFieldReader(digest).next(TAG.oid).content.toHex());
  const saltBytes = salt ? Number(parseUnsignedInteger(contentOf(salt, TAG.integer))) : 20;
  return hash && saltBytes <= RSA_KEY_BITS_LIMITS.max / 8
    ? { family: "rsa", hash, saltBytes }
    : null;
}

function parsePublicKey(encoded: Uint8Array): ParsedPublicKey | null {
  const fields = sequenceFieldReader(encoded);
  const [id, curve] = new DerReader(fields.next().content).rest().map((each) =>
    each.content.toHex()
  );
  const bytes = fields.wholeBytes();
  if (id === ED25519_OID) return { family: "ed25519", encoded };
  if (id === EC_KEY_OID && curve === P521_OID) return { family: "ecdsa", encoded, p521: bytes };
  if (id === EC_KEY_OID && (curve === P256_OID || curve === P384_OID)) {
    return { family: "ecdsa", encoded };
  }
  if (id !== RSA_KEY_OID && id !== RSA_PSS_OID) return null;
  const [n = 0n, e = 0n] = sequenceFieldReader(bytes).rest(TAG.integer).map((each) =>
    parseUnsignedInteger(each.content)
  );
  const bits = n.toString(2).length;
  if (
    bits < RSA_KEY_BITS_LIMITS.min || bits > RSA_KEY_BITS_LIMITS.max || e < 3n || e >= 2n ** 33n
  ) return null;
  return {
    family: "rsa",
    encoded,
    ...bits > RSA_KEY_BITS_LIMITS.runtimeMax ? { large: { n, e } } : {},
  };
}

const RSA_KEY_BITS_LIMITS = { min: 2_048, runtimeMax: 4_096, max: 8_192 };

const RSA_KEY_OID = "2a864886f70d010101";
const RSA_PSS_OID = "2a864886f70d01010a";
const EC_KEY_OID = "2a8648ce3d0201";
const ED25519_OID = "2b6570";
const P256_OID = "2a8648ce3d030107";
const P384_OID = "2b81040022";
const P521_OID = "2b81040023";

const SIGNATURE_SCHEMES_BY_OID = new Map<
  string,
  readonly [KeyAlgorithmFamily, SignedMessage["hash"]]
>([
  ["2a864886f70d01010b", ["rsa", "sha256"]],
  ["2a864886f70d01010c", ["rsa", "sha384"]],
  ["2a864886f70d01010d", ["rsa", "sha512"]],
  ["2a8648ce3d040302", ["ecdsa", "sha256"]],
  ["2a8648ce3d040303", ["ecdsa", "sha384"]],
  ["2a8648ce3d040304", ["ecdsa", "sha512"]],
  [ED25519_OID, ["ed25519", "sha512"]],
]);

const HASH_NAMES_BY_DIGEST_OID = new Map<string, SignedMessage["hash"]>([
  ["608648016503040201", "sha256"],
  ["608648016503040202", "sha384"],
  ["608648016503040203", "sha512"],
]);
