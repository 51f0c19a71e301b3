// Derives a CA from the cluster secret. Clients keep its certificate, and nodes of two releases must
// accept each other, so the derivation must never change.

import { DERIVED_CA_NAME_PREFIX } from "../tls/derived_name.ts";
import { loadNodeCrypto } from "./builtins.ts";
import { type CertAndKey, createAuthority, issue } from "./x509.ts";

/** The CA of a secret. Neither it nor its certificates expire: whoever has their keys has the secret. */
export interface DerivedAuthority {
  /** Its certificate, in PEM. */
  readonly cert: string;
  /**
   * Issues a node's certificate. Without `days` it is valid at all dates, and the same for the same set
   * of hosts: a browser's exception is for one certificate.
   */
  issue(hosts: readonly string[], days?: number): CertAndKey;
}

/** Returns the CA of a secret. This takes tens of milliseconds, as each guess of the secret does. */
export function deriveAuthority(secret: string): DerivedAuthority {
  const { hkdfSync, scryptSync } = loadNodeCrypto();
  const seed = scryptSync(secret, "raftkv certificate authority", 48, { N: 16_384, r: 8, p: 1 });
  const key = keyOfSeed(seed);
  const prefix = DERIVED_CA_NAME_PREFIX;
  return {
    cert: createAuthority({ key, days: Infinity, prefix }).cert,
    issue(given, days = Infinity) {
      const hosts = [...new Set(given)].sort();
      // The list is the salt, since it may be longer than HKDF's `info` can be.
      const own = new Uint8Array(hkdfSync("sha256", seed, `${hosts}`, NODE_KEY_LABEL, 48));
      const subject = { name: "RaftKV member", hosts, days, prefix };
      return issue(key, days === Infinity ? { ...subject, key: keyOfSeed(own) } : subject);
    },
  };
}

function keyOfSeed(seed: Uint8Array): string {
  const { createECDH, createPrivateKey } = loadNodeCrypto();
  // The 48 bytes become a number from 1 to n - 1, as in FIPS 186-5, appendix A.2.1.
  const number = BigInt(`0x${seed.toHex()}`) % (P256_ORDER - 1n) + 1n;
  const scalar = Uint8Array.fromHex(number.toString(16).padStart(64, "0"));
  const curve = createECDH("prime256v1");
  curve.setPrivateKey(scalar);
  const point = curve.getPublicKey();
  const [d, x, y] = [scalar, point.subarray(1, 33), point.subarray(33)]
    .map((part) => part.toBase64({ alphabet: "base64url", omitPadding: true }));
  return createPrivateKey({ format: "jwk", key: { kty: "EC", crv: "P-256", d: d!, x: x!, y: y! } })
    .export({ type: "pkcs8", format: "pem" }).toString();
}

/**
 * Change this with the content of a node's certificate. Firefox refuses a certificate that has the
 * issuer and serial number of another.
 */
const NODE_KEY_LABEL = "raftkv node key 1";

const P256_ORDER = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;
