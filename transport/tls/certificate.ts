// Reads the fields of an X.509 certificate (RFC 5280, section 4). The runtime exposes only some of
// them. Object identifiers are represented as the hex digits of their DER content.

import {
  contentOf,
  type DerElement,
  DerReader,
  parseUnsignedInteger,
  requireWellFormed,
  sequenceFieldReader,
  TAG,
} from "./der.ts";
import { type DistinguishedName, latin1Of, parseDistinguishedName } from "./distinguished_name.ts";

/** The parsed fields of an X.509 certificate. */
export interface Certificate extends CertificateExtensions {
  /** The whole certificate in Base64, which serves as its identity. */
  readonly id: string;
  /** The X.509 version: 1, 2 or 3. */
  readonly version: number;
  readonly subject: DistinguishedName;
  readonly issuer: DistinguishedName;
  /** The start of the validity period (notBefore), in milliseconds since 1970. */
  readonly startsMs: number;
  /** The end of the validity period (notAfter), inclusive, in milliseconds since 1970. */
  readonly expiresMs: number;
  /** The SubjectPublicKeyInfo. */
  readonly publicKey: Uint8Array;
  /** Whether it has an issuerUniqueID or subjectUniqueID, which X.509 version 2 introduced. */
  readonly hasUniqueIds: boolean;
  /** The TBSCertificate: the bytes that the issuer has signed. */
  readonly signed: Uint8Array;
  /** The AlgorithmIdentifier of the signature. */
  readonly algorithm: Uint8Array;
  readonly signature: Uint8Array;
}

/**
 * The extensions of a certificate. A missing one gives null, an empty list, or a `pathLengthMax` of
 * Infinity.
 */
interface CertificateExtensions {
  /** Whether its basic constraints make it a CA. */
  readonly isAuthority: boolean | null;
  /** The pathLenConstraint: the most intermediate CAs between this CA and a peer's certificate. */
  readonly pathLengthMax: number;
  /** The first eight bits of its key usage. */
  readonly keyUsage: number | null;
  /** The object identifiers in its extended key usage. */
  readonly purposes: readonly string[] | null;
  /** Its subject alternative names. */
  readonly names: readonly DerElement[];
  /** The permitted subtrees of its name constraints. */
  readonly permitted: readonly DerElement[];
  /** The excluded subtrees of its name constraints. */
  readonly excluded: readonly DerElement[];
  readonly keyId: string | null;
  readonly issuerKeyId: string | null;
  /** The object identifiers of its critical extensions that this code does not support. */
  readonly unknownCritical: readonly string[];
}

/** Parses a DER-encoded certificate. Returns null if it is malformed. */
export function parseCertificate(der: Uint8Array): Certificate | null {
  try {
    return readCertificate(der);
  } catch {
    return null;
  }
}

/** Returns the DER of each certificate in a PEM text, and skips blocks that are not valid Base64. */
export function decodePemCertificates(text: string): Uint8Array[] {
  const blocks = text.matchAll(/-----BEGIN (?:X509 |TRUSTED )?CERTIFICATE-----([^-]*)-----END/g);
  return [...blocks].flatMap(([, base64]) => {
    try {
      return [Uint8Array.fromBase64(base64!)];
    } catch {
      return [];
    }
  });
}

/** Whether a certificate names itself as its issuer. */
export function isSelfIssued({ subject, issuer }: Certificate): boolean {
  return subject.id === issuer.id;
}

function readCertificate(der: Uint8Array): Certificate {
  const outer = sequenceFieldReader(der);
  const signed = outer.next(TAG.sequence);
  const algorithm = outer.next(TAG.sequence).encoded;
  const signature = outer.wholeBytes();
  outer.end();
  const fields = new DerReader(signed.content);
  const version =
    X509_VERSIONS_DER_HEX.indexOf(fields.optional(0xa0)?.toHex() ?? X509_VERSIONS_DER_HEX[0]!) + 1;
  fields.next(TAG.integer);
  requireWellFormed(version > 0 && fields.next().encoded.toHex() === algorithm.toHex());
  const issuer = parseDistinguishedName(fields.next().encoded);
  const validity = sequenceFieldReader(fields.next().encoded);
  const startsMs = parseDerTimeMs(validity.next());
  const expiresMs = parseDerTimeMs(validity.next());
  validity.end();
  const subject = parseDistinguishedName(fields.next().encoded);
  const publicKey = fields.next().encoded;
  const keyFields = sequenceFieldReader(publicKey);
  keyFields.next(TAG.sequence);
  keyFields.wholeBytes();
  keyFields.end();
  const hasUniqueIds = [fields.optional(0x81), fields.optional(0x82)].some((id) => id !== null);
  const extensions = readExtensions(fields.optional(0xa3));
  fields.end();
  return {
    id: der.toBase64(),
    version,
    subject,
    issuer,
    startsMs,
    expiresMs,
    publicKey,
    hasUniqueIds,
    signed: signed.encoded,
    algorithm,
    signature,
    ...extensions,
  };
}

function parseDerTimeMs({ tag, content }: DerElement): number {
  requireWellFormed(tag === TAG.utcTime || tag === TAG.generalizedTime);
  const text = latin1Of(content);
  const full = tag === TAG.utcTime ? `${text < "50" ? 20 : 19}${text}` : text;
  requireWellFormed(/^\d{14}Z$/.test(full));
  const iso = full.replace(/^(.{4})(..)(..)(..)(..)(..)Z/, "$1-$2-$3T$4:$5:$6.000Z");
  requireWellFormed(new Date(iso).toISOString() === iso);
  return Date.parse(iso);
}

function readExtensions(list: Uint8Array | null): CertificateExtensions {
  const values = new Map<string, Uint8Array>();
  const unknownCritical = [];
  for (const { content } of list === null ? [] : sequenceFieldReader(list).rest(TAG.sequence)) {
    const fields = new DerReader(content);
    const id = fields.next(TAG.oid).content.toHex();
    if (fields.flag() && !ALLOWED_CRITICAL_EXTENSION_OIDS.includes(id)) unknownCritical.push(id);
    requireWellFormed(!values.has(id));
    values.set(id, fields.next(TAG.octets).content);
    fields.end();
  }
  const read = <T>(id: string, parse: (value: Uint8Array) => T) =>
    values.has(id) ? parse(values.get(id)!) : null;
  read(CRL_DISTRIBUTION_POINTS_OID, sequenceFieldReader);
  return {
    ...read(BASIC_CONSTRAINTS_OID, readBasicConstraints) ??
      { isAuthority: null, pathLengthMax: Infinity },
    ...read(NAME_CONSTRAINTS_OID, readNameConstraints) ?? { permitted: [], excluded: [] },
    keyUsage: read(KEY_USAGE_OID, (value) => contentOf(value, TAG.bits)[1] ?? 0),
    purposes: read(
      EXTENDED_KEY_USAGE_OID,
      (value) => sequenceFieldReader(value).rest(TAG.oid).map(({ content }) => content.toHex()),
    ),
    names: read(ALTERNATIVE_NAMES_OID, (value) => sequenceFieldReader(value).rest()) ?? [],
    // The two key ids only decide which issuer to try first.
    keyId: read(SUBJECT_KEY_ID_OID, (value) => value.subarray(2).toHex()),
    issuerKeyId: read(
      AUTHORITY_KEY_ID_OID,
      (value) => sequenceFieldReader(value).optional(0x80)?.toHex() ?? null,
    ),
    unknownCritical,
  };
}

function readBasicConstraints(value: Uint8Array) {
  const fields = sequenceFieldReader(value);
  const isAuthority = fields.flag();
  const length = fields.optional(TAG.integer);
  fields.end();
  return {
    isAuthority,
    pathLengthMax: length === null ? Infinity : Number(parseUnsignedInteger(length)),
  };
}

function readNameConstraints(value: Uint8Array) {
  const fields = sequenceFieldReader(value);
  const subtrees = (tag: number) =>
    new DerReader(fields.optional(tag) ?? new Uint8Array()).rest().map(({ encoded }) => {
      const subtree = sequenceFieldReader(encoded);
      const base = subtree.next();
      // RFC 5280 allows neither a minimum nor a maximum here.
      subtree.end();
      return base;
    });
  const constraints = { permitted: subtrees(0xa0), excluded: subtrees(0xa1) };
  fields.end();
  return constraints;
}

const X509_VERSIONS_DER_HEX = ["020100", "020101", "020102"];
const SUBJECT_KEY_ID_OID = "551d0e";
const KEY_USAGE_OID = "551d0f";
const ALTERNATIVE_NAMES_OID = "551d11";
const BASIC_CONSTRAINTS_OID = "551d13";
const NAME_CONSTRAINTS_OID = "551d1e";
const CRL_DISTRIBUTION_POINTS_OID = "551d1f";
const AUTHORITY_KEY_ID_OID = "551d23";
const EXTENDED_KEY_USAGE_OID = "551d25";

/**
 * The extensions that may be marked critical. The list matches that of the runtime's TLS handshake,
 * which rejects a certificate with any other critical extension.
 */
const ALLOWED_CRITICAL_EXTENSION_OIDS = [
  KEY_USAGE_OID,
  ALTERNATIVE_NAMES_OID,
  BASIC_CONSTRAINTS_OID,
  NAME_CONSTRAINTS_OID,
  CRL_DISTRIBUTION_POINTS_OID,
  EXTENDED_KEY_USAGE_OID,
];
