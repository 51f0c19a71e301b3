// The rules for a path of certificates whose signatures are verified (RFC 5280, section 6.1). They apply
// to the configured CA at its end, too.

import { type Certificate, isSelfIssued } from "./certificate.ts";
import { certificateHosts, isValidForHost, nameConstraintsAllow } from "./names.ts";

/**
 * A certificate chain: the peer's certificate, then its issuers up to a configured CA. The peer's
 * certificate may itself be the configured one.
 */
export type Path = readonly [Certificate, ...Certificate[]];

/**
 * What a certificate must be valid for: a TLS client, or the server of a host. A `host` of null
 * accepts any host.
 */
export type Role =
  | { readonly kind: "client" }
  | { readonly kind: "server"; readonly host: string | null };

/** Returns the reason why a peer's own certificate is unacceptable whoever issued it, or null. */
export function faultOfVersionOrUniqueIds({ version, hasUniqueIds }: Certificate): string | null {
  // Deno 2.9.6 cannot parse such a certificate, and then does not check that the peer owns its key.
  if (version !== 3) return `The certificate is X.509 version ${version}; issue one of version 3`;
  return hasUniqueIds ? "The certificate has the unique identifiers of X.509 version 2" : null;
}

/**
 * Returns the reason why a certificate chain is not valid for `role` at `nowMs`, or null if it is.
 */
export function faultOfPath(
  path: Path,
  { role, nowMs }: { readonly role: Role; readonly nowMs: number },
): string | null {
  return faultOfDates(path, nowMs) ?? faultOfIssuers(path) ?? faultOfUsage(path, role) ??
    faultOfHost(path[0], role) ?? faultOfNameConstraints(path) ?? faultOfExtensions(path);
}

/**
 * Returns a message if a certificate in the chain is expired or not valid yet at `nowMs`, else
 * null.
 */
export function faultOfDates(path: Path, nowMs: number): string | null {
  const wrong = path.find((each) => !isWithinValidity(each, nowMs));
  if (wrong === undefined) return null;
  const which = wrong === path[0] ? "The certificate" : `Its CA "${wrong.subject.text}"`;
  return nowMs > wrong.expiresMs
    ? `${which} expired at ${formatIsoTime(wrong.expiresMs)}`
    : `${which} is not valid before ${formatIsoTime(wrong.startsMs)}`;
}

/** Whether a certificate is valid at a time. */
export function isWithinValidity({ startsMs, expiresMs }: Certificate, nowMs: number): boolean {
  return startsMs <= nowMs && nowMs <= expiresMs;
}

/** The message for a peer that presents a CA certificate as its own. */
export const CA_AS_PEER_REASON = "It is a CA certificate; issue one with basicConstraints=CA:FALSE";

function faultOfIssuers([leaf, ...issuers]: Path): string | null {
  for (const [at, issuer] of issuers.entries()) {
    const name = `"${issuer.subject.text}"`;
    if (
      !(issuer.isAuthority ?? (at === issuers.length - 1 && isCaWithoutBasicConstraints(issuer)))
    ) {
      return `Its issuer ${name} is not a CA`;
    }
    if (!allowsOneOfKeyUsages(issuer, KEY_CERT_SIGN)) {
      return `The key usage of its CA ${name} lacks keyCertSign`;
    }
    if (issuers.slice(0, at).filter((each) => !isSelfIssued(each)).length > issuer.pathLengthMax) {
      return `Its CA ${name} allows fewer intermediate CAs (pathlen)`;
    }
  }
  return leaf.isAuthority === true && issuers.length > 0 ? CA_AS_PEER_REASON : null;
}

/**
 * Whether a configured certificate without basic constraints still counts as a CA, by the same rule
 * as in OpenSSL.
 */
function isCaWithoutBasicConstraints(certificate: Certificate): boolean {
  return certificate.version === 1 ? isSelfIssued(certificate) : certificate.keyUsage !== null;
}

function faultOfUsage(path: Path, { kind }: Role): string | null {
  const { purpose, keyUsage, words } = REQUIRED_USAGES_BY_ROLE[kind];
  const lacking = path.find(({ purposes }) => purposes?.includes(purpose) === false);
  if (lacking === path[0]) return `Its extended key usage lacks ${words}`;
  if (lacking !== undefined) {
    return `The extended key usage of its CA "${lacking.subject.text}" lacks ${words}`;
  }
  return allowsOneOfKeyUsages(path[0], keyUsage) ? null : "Its key usage lacks digitalSignature";
}

function allowsOneOfKeyUsages({ keyUsage }: Certificate, anyOf: number): boolean {
  return keyUsage === null || (keyUsage & anyOf) !== 0;
}

function faultOfHost(leaf: Certificate, role: Role): string | null {
  if (role.kind === "client") return null;
  const hosts = certificateHosts(leaf);
  if (hosts.length === 0) return "It has no host among its subject alternative names";
  if (role.host === null || isValidForHost(leaf, role.host)) return null;
  return `It is for ${hosts.slice(0, 20).join(", ")}, but the URL has ${role.host}`;
}

function faultOfNameConstraints(path: Path): string | null {
  const strict = path.find((authority, at) =>
    path.slice(0, at).some((each) =>
      (each === path[0] || !isSelfIssued(each)) && !nameConstraintsAllow(authority, each)
    )
  );
  return strict === undefined
    ? null
    : `The name constraints of its CA "${strict.subject.text}" do not allow its names`;
}

function faultOfExtensions(path: Path): string | null {
  const wrong = path.find(({ unknownCritical }, at) =>
    unknownCritical.some((id) =>
      at === 0 || at < path.length - 1 || !POLICY_EXTENSION_OIDS.includes(id)
    )
  );
  if (wrong === undefined) return null;
  return `${
    wrong === path[0] ? "It" : `Its CA "${wrong.subject.text}"`
  } has a critical extension ` +
    "that nodes do not support; issue a certificate in which that extension is not critical";
}

function formatIsoTime(atMs: number): string {
  return new Date(atMs).toISOString().replace(".000", "");
}

/** The bits of a key usage. */
const DIGITAL_SIGNATURE = 0x80;
const KEY_ENCIPHERMENT = 0x20;
const KEY_AGREEMENT = 0x08;
const KEY_CERT_SIGN = 0x04;

/** The extended key usage of each role, and the key usages of which OpenSSL demands one. */
const REQUIRED_USAGES_BY_ROLE = {
  server: {
    purpose: "2b06010505070301",
    keyUsage: DIGITAL_SIGNATURE | KEY_ENCIPHERMENT | KEY_AGREEMENT,
    words: "server authentication (serverAuth)",
  },
  client: {
    purpose: "2b06010505070302",
    keyUsage: DIGITAL_SIGNATURE | KEY_AGREEMENT,
    words: "client authentication (clientAuth)",
  },
} as const;

/**
 * The object identifiers of the policy extensions. They are ignored on the configured CA, even if
 * critical.
 */
const POLICY_EXTENSION_OIDS = ["551d20", "551d21", "551d24", "551d36"];
