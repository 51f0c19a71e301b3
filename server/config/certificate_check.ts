// Predicts why peers or clients would reject a node's certificate, by running the check that they
// run.

import {
  bareHostOfUrl,
  CA_AS_PEER_REASON,
  type Certificate,
  CertificateVerifier,
  decodePemCertificates,
  faultOfDates,
  isWithinValidity,
  parseCertificate,
  parseWellFormedCertificates,
  PathSearch,
  type Role,
  verifySignature,
} from "@raftkv/transport";
import type { Certificates } from "./credential_files.ts";

/** The purposes for which a certificate must be valid. */
export interface CertificateUse {
  /** Whether the certificate must be valid for a TLS server. */
  readonly isServer: boolean;
  /**
   * Whether the certificate must also be valid for a TLS client, as checked by a peer with the same
   * CAs.
   */
  readonly isClient: boolean;
  /** The URL whose host the certificate must name; null if the URL is unknown. */
  readonly url: string | null;
}

/** The certificate of a chain that expires first. */
export interface EarliestCertificateExpiry {
  /** The subject of the certificate, such as `CN=n1`. */
  readonly subject: string;
  /** The end of its validity, in milliseconds since 1970. */
  readonly expiresMs: number;
}

/** A node's certificate and its issuers. */
export class CertificateChain {
  /**
   * The certificates that the node sends in a handshake: its own chain, to which Deno appends the
   * CAs.
   */
  readonly #sent: readonly Uint8Array[];
  /**
   * The node's certificate, followed by its issuers as far as the files contain them; empty if the
   * certificate is malformed.
   */
  readonly #path: readonly Certificate[];
  readonly #peerTrust: CertificateVerifier;
  /**
   * What clients are assumed to trust: the top of the node's own chain. `--tls-ca` would not do,
   * because a single node may have one CA for itself and another for its clients.
   */
  readonly #clientTrust: CertificateVerifier;

  /**
   * Builds the chain of the first certificate in `cert`, looking for its issuers in `cert` and
   * `ca`.
   */
  constructor({ cert, ca = "" }: Omit<Certificates, "key">, nowMs: number) {
    this.#sent = decodePemCertificates(cert + ca);
    // During a renewal of the CA, a file may have it twice.
    const candidates = parseWellFormedCertificates(this.#sent).sort((a, b) =>
      Number(isWithinValidity(b, nowMs)) - Number(isWithinValidity(a, nowMs)) ||
      b.expiresMs - a.expiresMs
    );
    const leaf = parseCertificate(this.#sent[0]!);
    const current = candidates.filter((each) => isWithinValidity(each, nowMs));
    const path = leaf === null
      ? []
      : longestLivedPathToRoot(leaf, current) ?? followIssuers(leaf, candidates);
    this.#path = path;
    this.#peerTrust = new CertificateVerifier(ca);
    this.#clientTrust = new CertificateVerifier(path.slice(-1));
  }

  /** The certificate that expires first; null if the node's own is malformed. */
  get expiry(): EarliestCertificateExpiry | null {
    const [first] = this.#path.toSorted((a, b) => a.expiresMs - b.expiresMs);
    return first === undefined ? null : { subject: first.subject.text, expiresMs: first.expiresMs };
  }

  /**
   * The issuer closest to the root among those in the files, in PEM; null if they contain no
   * issuer.
   */
  get topIssuer(): string | null {
    const top = this.#path.slice(1).at(-1);
    const der = top && this.#sent.find((each) => parseCertificate(each)?.id === top.id);
    if (der === undefined) return null;
    return `-----BEGIN CERTIFICATE-----\n${der.toBase64()}\n-----END CERTIFICATE-----\n`;
  }

  /** Returns the reason why others would refuse the chain, or null. */
  faultFor({ isServer, isClient, url }: CertificateUse, nowMs: number): string | null {
    const trust = isClient ? this.#peerTrust : this.#clientTrust;
    const faultAs = (role: Role, chain: readonly Uint8Array[]) => {
      const verdict = trust.verify({ chain: () => chain, role }, nowMs);
      return verdict.kind === "refused" ? verdict.reason : null;
    };
    const host = url === null ? null : bareHostOfUrl(url);
    const [leaf, ...issuers] = this.#path;
    // Clients may trust a root above the CA that peers trust, so the dates of the whole chain
    // count. `fetch` also rejects a server whose own certificate is a CA.
    return (leaf && faultOfDates([leaf, ...issuers], nowMs)) ??
      (isServer ? faultAs({ kind: "server", host }, this.#sent) : null) ??
      (isClient ? faultAs({ kind: "client" }, this.#sent) : null) ??
      (leaf?.isAuthority === true ? CA_AS_PEER_REASON : null);
  }
}

/**
 * Returns the chain from `leaf` to a root that stays valid longest; null if there is none. With a
 * cross-signed CA there are several chains.
 */
function longestLivedPathToRoot(
  leaf: Certificate,
  candidates: readonly Certificate[],
): readonly Certificate[] | null {
  const roots = new Map(candidates.filter(isRoot).map((each) => [each.id, each]));
  const endOf = (path: readonly Certificate[]) => Math.min(...path.map((each) => each.expiresMs));
  const paths = [...new PathSearch(roots, candidates).paths([leaf])];
  return paths.sort((a, b) => endOf(b) - endOf(a))[0] ?? null;
}

/** Returns a certificate and its issuers as far as they are known, whether they are valid or not. */
function followIssuers(leaf: Certificate, candidates: readonly Certificate[]): Certificate[] {
  const others = candidates.filter(({ id }) => id !== leaf.id);
  const issuer = isRoot(leaf) ? undefined : others.find((each) => mayHaveSigned(each, leaf));
  return issuer === undefined ? [leaf] : [leaf, ...followIssuers(issuer, others)];
}

function isRoot(certificate: Certificate): boolean {
  return mayHaveSigned(certificate, certificate);
}

function mayHaveSigned(issuer: Certificate, subject: Certificate): boolean {
  // An issuer with a weak signature stays in the chain, so that the check can report the weakness.
  return issuer.subject.id === subject.issuer.id && verifySignature(subject, issuer) !== "wrong";
}
