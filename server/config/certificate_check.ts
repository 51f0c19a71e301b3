/**
 * Finds the reason why peers or clients would refuse a node's certificate. The runtime reports a
 * refusal only at the other end, and often by a wrong name.
 *
 * @module
 */

import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { type Certificates, certificatesIn } from "./credential_files.ts";

/** The use of a certificate. */
export interface CertificateUse {
  /** Whether it must identify a server. */
  readonly isServer: boolean;
  /** Whether it must identify a client, to a node with the same CAs. */
  readonly isClient: boolean;
  /** The URL whose host it must name; null if that is unknown. */
  readonly url: string | null;
}

/** The certificate of a chain that expires first. */
export interface ChainExpiry {
  /** Its subject, such as `CN=n1`. */
  readonly subject: string;
  /** The end of its validity, in milliseconds since 1970. */
  readonly expiresMs: number;
}

/** A certificate and its issuers. */
export class CertificateChain {
  readonly #leaf: X509Certificate;
  /** The leaf, then each issuer that the files have. */
  readonly #path: readonly X509Certificate[];
  readonly #isTrusted: boolean;

  /** Follows the issuers of the first certificate through both files. */
  constructor({ cert, ca }: Omit<Certificates, "key">, nowMs: number) {
    const parse = (text: string) => certificatesIn(text).map((pem) => new X509Certificate(pem));
    const [own, trusted] = [parse(cert), parse(ca ?? "")];
    // During a renewal of the CA, a file may have it twice.
    const candidates = [...trusted, ...own].sort((a, b) =>
      Number(isCurrent(b, nowMs)) - Number(isCurrent(a, nowMs)) || expiresMsOf(b) - expiresMsOf(a)
    );
    const path = [this.#leaf = own[0]!];
    for (let last = this.#leaf; !isIssuer(last, last);) {
      const issuer = candidates.find((each) => !path.includes(each) && isIssuer(each, last));
      if (issuer === undefined) break;
      path.push(last = issuer);
    }
    this.#path = path;
    this.#isTrusted = path.some((each) => trusted.some((other) => isSame(each, other)));
  }

  /** The certificate that expires first. */
  get expiry(): ChainExpiry {
    const first = this.#path.reduce((a, b) => expiresMsOf(b) < expiresMsOf(a) ? b : a);
    return { subject: nameOf(first.subject), expiresMs: expiresMsOf(first) };
  }

  /** Returns the reason why others would refuse the chain, or null. */
  faultFor(use: CertificateUse, nowMs: number): string | null {
    return this.#faultOfDates(nowMs) ?? this.#faultOfIssuers(use) ?? this.#faultOfUsage(use) ??
      this.#faultOfNames(use) ?? this.#faultOfExtensions();
  }

  #faultOfDates(nowMs: number): string | null {
    const wrong = this.#path.find((each) => !isCurrent(each, nowMs));
    if (wrong === undefined) return null;
    const which = wrong === this.#leaf ? "The certificate" : `Its CA "${nameOf(wrong.subject)}"`;
    return nowMs > expiresMsOf(wrong)
      ? `${which} expired at ${timeOf(wrong.validTo)}`
      : `${which} is not valid before ${timeOf(wrong.validFrom)}`;
  }

  #faultOfIssuers({ isClient }: CertificateUse): string | null {
    const plain = this.#path.slice(1).find((each) => !each.ca && !isIssuer(each, each));
    if (plain !== undefined) return `Its issuer "${nameOf(plain.subject)}" is not a CA`;
    // A single node may have one CA for itself and another for its clients.
    if (!isClient || this.#isTrusted) return null;
    return `Its CA "${nameOf(this.#path.at(-1)!.issuer)}" is neither in --tls-ca nor, as an ` +
      "intermediate one, after the certificate";
  }

  #faultOfUsage({ isServer, isClient }: CertificateUse): string | null {
    const lacks = (oid: string) =>
      this.#path.some((each) => usagesOf(each)?.includes(oid) === false);
    if (isServer && lacks(SERVER_AUTH)) {
      return "Its extended key usage lacks server authentication (serverAuth)";
    }
    if (!isClient || !lacks(CLIENT_AUTH)) return null;
    return "Its extended key usage lacks client authentication (clientAuth), which nodes require";
  }

  #faultOfNames({ isServer, url }: CertificateUse): string | null {
    if (!isServer) return null;
    const names = (this.#leaf.subjectAltName ?? "").split(", ").flatMap((name) =>
      /^(?:DNS|IP Address):(.+)$/.exec(name)?.[1]?.toLowerCase() ?? []
    );
    if (names.length === 0) return "It has no host among its subject alternative names";
    if (url === null) return null;
    const host = new URL(url).hostname.replace(/^\[|\]$|\.$/g, "");
    if (names.some((name) => covers(name, host))) return null;
    return `It is for ${names.join(", ")}, but the URL of this node has ${host}`;
  }

  #faultOfExtensions(): string | null {
    if (this.#leaf.ca) return "It is that of a CA; issue one with basicConstraints=CA:FALSE";
    const isUnknown = ({ id, isCritical }: Extension) => isCritical && !UNDERSTOOD.includes(id);
    return extensionsOf(this.#leaf).some(isUnknown)
      ? "It has a critical extension that nodes do not support; issue one where that is not critical"
      : null;
  }
}

/** Object identifiers (RFC 5280, section 4.2.1.12), as the hex digits of their DER content. */
const EXTENDED_KEY_USAGE = "551d25";
const SERVER_AUTH = "2b06010505070301";
const CLIENT_AUTH = "2b06010505070302";

/**
 * The extensions that a handshake accepts as critical: key usage, alternative names, basic constraints,
 * name constraints, distribution points of revocation lists, and extended key usage.
 */
const UNDERSTOOD = ["551d0f", "551d11", "551d13", "551d1e", "551d1f", EXTENDED_KEY_USAGE];

interface Extension {
  readonly id: string;
  readonly isCritical: boolean;
  readonly value: Uint8Array | undefined;
}

/** Returns the extensions, which the runtime does not read. */
function extensionsOf({ raw }: X509Certificate): readonly Extension[] {
  const fields = elementsOf(contentsOf(contentsOf(raw)[0])[0]);
  const extensions = fields.find(({ tag }) => tag === EXTENSIONS_TAG)?.content;
  return contentsOf(contentsOf(extensions)[0]).map(contentsOf).map(([id, ...rest]) => ({
    id: id?.toHex() ?? "",
    isCritical: rest.length === 2 && rest[0]![0] !== 0,
    value: rest.at(-1),
  }));
}

/** Returns the extended key usage; null if every use is allowed. */
function usagesOf(certificate: X509Certificate): readonly string[] | null {
  const usage = extensionsOf(certificate).find(({ id }) => id === EXTENDED_KEY_USAGE);
  return usage === undefined
    ? null
    : contentsOf(contentsOf(usage.value)[0]).map((id) => id.toHex());
}

const EXTENSIONS_TAG = 0xa3;

function contentsOf(der: Uint8Array | undefined): Uint8Array[] {
  return elementsOf(der).map(({ content }) => content);
}

/** Splits DER that the runtime has accepted into its elements. */
function elementsOf(der: Uint8Array = new Uint8Array()): { tag: number; content: Uint8Array }[] {
  const elements = [];
  for (let at = 0; at + 1 < der.length;) {
    const [tag, first] = [der[at++]!, der[at++]!];
    const digits = der.subarray(at, at += first < 0x80 ? 0 : first - 0x80);
    const length = first < 0x80 ? first : digits.reduce((sum, digit) => 256 * sum + digit, 0);
    elements.push({ tag, content: der.subarray(at, at += length) });
  }
  return elements;
}

/** Whether a name is the host, or a wildcard for its first label (RFC 9525, section 6.3). */
function covers(name: string, host: string): boolean {
  if (isIP(name) === 6) return new URL(`http://[${name}]`).hostname === `[${host}]`;
  return name === host || (isIP(host) === 0 && name === host.replace(/^[^.]+/, "*"));
}

function isIssuer(issuer: X509Certificate, subject: X509Certificate): boolean {
  if (issuer.subject !== subject.issuer) return false;
  try {
    return subject.verify(issuer.publicKey);
  } catch {
    // The runtime's TLS knows more algorithms than this method.
    return true;
  }
}

function isSame(a: X509Certificate, b: X509Certificate): boolean {
  return a.fingerprint256 === b.fingerprint256;
}

function isCurrent(certificate: X509Certificate, nowMs: number): boolean {
  return Date.parse(certificate.validFrom) <= nowMs && nowMs <= expiresMsOf(certificate);
}

function expiresMsOf({ validTo }: X509Certificate): number {
  return Date.parse(validTo);
}

function timeOf(date: string): string {
  return new Date(date).toISOString().replace(".000", "");
}

function nameOf(distinguished: string | undefined): string {
  return distinguished?.replaceAll("\n", ", ") ?? "";
}
