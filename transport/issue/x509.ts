// Issues certificates (RFC 5280) with keys on the curve P-256. The runtime makes keys and signatures.

import { loadNodeCrypto, loadNodeNet } from "./builtins.ts";
import { encodeOid, encodeSequence, encodeTagged, encodeTime, utf8BytesOf } from "./der.ts";

/** A certificate and its private key, in PEM. */
export interface CertAndKey {
  /** The certificate. */
  readonly cert: string;
  /** Its private key. */
  readonly key: string;
}

/** The node or client for which a certificate is issued. */
export interface Subject {
  /** Its common name. */
  readonly name: string;
  /**
   * The host names and IP addresses of a node. Empty for a client, whose certificate therefore
   * cannot be used to pose as a node.
   */
  readonly hosts: readonly string[];
  /** The days of its validity; `Infinity` for all dates from 1970 to 9999. */
  readonly days: number;
  /** The start of its CA's name, if that is not the usual one. */
  readonly prefix?: string | undefined;
}

/** Creates a certificate authority, by default with a random key and for ten years. */
export function createAuthority(
  { key = newKey(), days = 3_650, prefix }: Partial<Pick<Subject, "days" | "prefix">> & {
    readonly key?: string;
  } = {},
): CertAndKey {
  const extensions = [
    encodeExtension(BASIC_CONSTRAINTS_OID, encodeSequence(DER_TRUE), DER_TRUE),
    // Key usage: signing certificates and revocation lists.
    encodeExtension(KEY_USAGE_OID, encodeTagged(0x03, [1, 0x06]), DER_TRUE),
  ];
  const name = authorityName(key, prefix);
  return { key, cert: buildSignedCertificate(key, { name, key, days, prefix, extensions }) };
}

/**
 * Issues a certificate with the key of an authority that {@linkcode createAuthority} made.
 *
 * @param subject `key` is the subject's private key, by default a random one. It decides the serial
 *   number, so no two different certificates of an authority may have the same.
 */
export function issue(
  authorityKey: string,
  { hosts, key = newKey(), ...subject }: Subject & { readonly key?: string | undefined },
): CertAndKey {
  const isNode = hosts.length > 0;
  const extensions = [
    encodeExtension(BASIC_CONSTRAINTS_OID, encodeSequence(), DER_TRUE),
    // Key usage: digital signatures, for handshakes.
    encodeExtension(KEY_USAGE_OID, encodeTagged(0x03, [7, 0x80]), DER_TRUE),
    encodeExtension(
      EXTENDED_KEY_USAGE_OID,
      encodeSequence(isNode ? SERVER_AUTH_OID : [], CLIENT_AUTH_OID),
    ),
    isNode
      ? encodeExtension(
        SUBJECT_ALT_NAME_OID,
        encodeSequence(...new Set(hosts).values().map(encodeHostAsGeneralName)),
      )
      : [],
  ];
  return { key, cert: buildSignedCertificate(authorityKey, { ...subject, key, extensions }) };
}

/**
 * Returns the common name of the CA with this key. The name includes a hash of the key, so that two
 * CAs that are trusted at the same time have different names.
 */
export function authorityName(key: string, prefix = "RaftKV CA"): string {
  return `${prefix} ${keyIdOf(key).toHex().slice(0, 8)}`;
}

function buildSignedCertificate(
  authorityKey: string,
  { name, key, days, prefix, extensions }: Omit<Subject, "hosts"> & {
    readonly key: string;
    readonly extensions: readonly Iterable<number>[];
  },
): string {
  // The clock of another host may be behind.
  const validity = days === Infinity
    ? [0, Date.UTC(9999, 11, 31, 23, 59, 59)]
    : [Date.now() - DAY_MS, Date.now() + days * DAY_MS];
  const content = encodeSequence(
    VERSION_3,
    // Each certificate has a key of its own, so this serial number is unique.
    encodeTagged(0x02, [1], keyIdOf(key).subarray(0, 16)),
    ECDSA_WITH_SHA256,
    encodeDistinguishedName(authorityName(authorityKey, prefix)),
    encodeSequence(...validity.map(encodeTime)),
    encodeDistinguishedName(name),
    publicKeyOf(key),
    encodeTagged(
      0xa3,
      encodeSequence(
        ...extensions,
        encodeExtension(SUBJECT_KEY_ID_OID, encodeTagged(0x04, keyIdOf(key))),
        encodeExtension(
          AUTHORITY_KEY_ID_OID,
          encodeSequence(encodeTagged(0x80, keyIdOf(authorityKey))),
        ),
      ),
    ),
  );
  const signature = encodeTagged(0x03, [0], loadNodeCrypto().sign("sha256", content, authorityKey));
  const lines = encodeSequence(content, ECDSA_WITH_SHA256, signature).toBase64().match(/.{1,64}/g)!;
  return `-----BEGIN CERTIFICATE-----\n${lines.join("\n")}\n-----END CERTIFICATE-----\n`;
}

function newKey(): string {
  const { privateKey } = loadNodeCrypto().generateKeyPairSync("ec", { namedCurve: "P-256" });
  return privateKey.export({ type: "pkcs8", format: "pem" }).toString();
}

function publicKeyOf(key: string): Uint8Array {
  return loadNodeCrypto().createPublicKey(key).export({ type: "spki", format: "der" });
}

function keyIdOf(key: string): Uint8Array {
  return loadNodeCrypto().createHash("sha256").update(publicKeyOf(key)).digest().subarray(0, 20);
}

function encodeDistinguishedName(name: string): Uint8Array {
  return encodeSequence(
    encodeTagged(0x31, encodeSequence(COMMON_NAME_OID, encodeTagged(0x0c, utf8BytesOf(name)))),
  );
}

function encodeExtension(
  id: Uint8Array,
  value: Uint8Array,
  critical: Iterable<number> = [],
): Uint8Array {
  return encodeSequence(id, critical, encodeTagged(0x04, value));
}

function encodeHostAsGeneralName(host: string): Uint8Array {
  const { isIP } = loadNodeNet();
  if (isIP(host) === 0) return encodeTagged(0x82, utf8BytesOf(host));
  if (isIP(host) === 4) return encodeTagged(0x87, host.split(".").map(Number));
  const [left = "", right = ""] = new URL(`http://[${host}]`).hostname.slice(1, -1).split("::")
    .map((half) => half.split(":").map((group) => group.padStart(4, "0")).join(""));
  return encodeTagged(0x87, Uint8Array.fromHex(left + right.padStart(32 - left.length, "0")));
}

const DAY_MS = 86_400_000;
const DER_TRUE = encodeTagged(0x01, [0xff]);
const VERSION_3 = encodeTagged(0xa0, encodeTagged(0x02, [2]));
const ECDSA_WITH_SHA256 = encodeSequence(encodeOid("1.2.840.10045.4.3.2"));
const COMMON_NAME_OID = encodeOid("2.5.4.3");
const SUBJECT_KEY_ID_OID = encodeOid("2.5.29.14");
const KEY_USAGE_OID = encodeOid("2.5.29.15");
const SUBJECT_ALT_NAME_OID = encodeOid("2.5.29.17");
const BASIC_CONSTRAINTS_OID = encodeOid("2.5.29.19");
const AUTHORITY_KEY_ID_OID = encodeOid("2.5.29.35");
const EXTENDED_KEY_USAGE_OID = encodeOid("2.5.29.37");
const SERVER_AUTH_OID = encodeOid("1.3.6.1.5.5.7.3.1");
const CLIENT_AUTH_OID = encodeOid("1.3.6.1.5.5.7.3.2");
