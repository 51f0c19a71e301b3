// Finds the reason why peers or clients would refuse a node's certificate, by the check that they apply.

import {
  type Certificate,
  decodePem,
  faultOfDates,
  hostOf,
  IS_AUTHORITY,
  isCurrent,
  parseAll,
  parseCertificate,
  PathSearch,
  type Role,
  Trust,
  verifySignature,
} from "@raftkv/transport/internal";
import type { Certificates } from "./credential_files.ts";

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

/** A node's certificate and its issuers. */
export class CertificateChain {
  /** The certificates of a handshake: the runtime appends the CAs. */
  readonly #sent: readonly Uint8Array[];
  /** The certificate, then each issuer that the files have; empty if it is malformed. */
  readonly #path: readonly Certificate[];
  readonly #ofPeers: Trust;
  /** A single node may have one CA for itself and another for its clients. */
  readonly #ofClients: Trust;

  /** Follows the issuers of the first certificate through both files. */
  constructor({ cert, ca = "" }: Omit<Certificates, "key">, nowMs: number) {
    this.#sent = decodePem(cert + ca);
    // During a renewal of the CA, a file may have it twice.
    const candidates = parseAll(this.#sent).sort((a, b) =>
      Number(isCurrent(b, nowMs)) - Number(isCurrent(a, nowMs)) || b.expiresMs - a.expiresMs
    );
    const leaf = parseCertificate(this.#sent[0]!);
    const current = candidates.filter((each) => isCurrent(each, nowMs));
    const path = leaf === null ? [] : pathToRoot(leaf, current) ?? followIssuers(leaf, candidates);
    this.#path = path;
    this.#ofPeers = new Trust(ca);
    this.#ofClients = new Trust(path.slice(-1));
  }

  /** The certificate that expires first; null if the node's own is malformed. */
  get expiry(): ChainExpiry | null {
    const [first] = this.#path.toSorted((a, b) => a.expiresMs - b.expiresMs);
    return first === undefined ? null : { subject: first.subject.text, expiresMs: first.expiresMs };
  }

  /** The highest issuer that the files have, in PEM; null if they have none. */
  get topIssuer(): string | null {
    const top = this.#path.slice(1).at(-1);
    const der = top && this.#sent.find((each) => parseCertificate(each)?.id === top.id);
    if (der === undefined) return null;
    return `-----BEGIN CERTIFICATE-----\n${der.toBase64()}\n-----END CERTIFICATE-----\n`;
  }

  /** Returns the reason why others would refuse the chain, or null. */
  faultFor({ isServer, isClient, url }: CertificateUse, nowMs: number): string | null {
    const trust = isClient ? this.#ofPeers : this.#ofClients;
    const faultAs = (role: Role, chain: readonly Uint8Array[]) => {
      const verdict = trust.judge({ chain: () => chain, role }, nowMs);
      return verdict.kind === "refused" ? verdict.reason : null;
    };
    const host = url === null ? null : hostOf(url);
    const [leaf, ...issuers] = this.#path;
    // Clients may trust a root above the CA that peers trust, and `fetch` takes no CA for a server.
    return (leaf && faultOfDates([leaf, ...issuers], nowMs)) ??
      (isServer ? faultAs({ kind: "server", host }, this.#sent) : null) ??
      (isClient ? faultAs({ kind: "client" }, this.#sent) : null) ??
      (leaf?.isAuthority === true ? IS_AUTHORITY : null);
  }
}

/** Returns the path to a root that lasts longest, or null. A cross-signed CA has several. */
function pathToRoot(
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
  // A weak signature stays in the path, so that the check names it.
  return issuer.subject.id === subject.issuer.id && verifySignature(subject, issuer) !== "wrong";
}
