// Finds the reason why peers or clients would refuse a node's certificate, by the check that they apply.

import {
  type Certificate,
  decodePem,
  faultOfDates,
  hostOf,
  IS_AUTHORITY,
  isCurrent,
  isSelfIssued,
  parseAll,
  parseCertificate,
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
    const path: Certificate[] = [];
    for (let last = parseCertificate(this.#sent[0]!); last !== null;) {
      path.push(last);
      last = issuerOf(last, candidates.filter(({ id }) => !path.some((each) => each.id === id)));
    }
    this.#path = path;
    this.#ofPeers = new Trust(ca);
    this.#ofClients = new Trust(path.slice(-1));
  }

  /** The certificate that expires first; null if the node's own is malformed. */
  get expiry(): ChainExpiry | null {
    const [first] = this.#path.toSorted((a, b) => a.expiresMs - b.expiresMs);
    return first === undefined ? null : { subject: first.subject.text, expiresMs: first.expiresMs };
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

/** Returns the first candidate that may have signed a certificate; null for a root. */
function issuerOf(subject: Certificate, candidates: readonly Certificate[]): Certificate | null {
  // A weak signature stays in the path, so that the check names it.
  const fits = (issuer: Certificate) => verifySignature(subject, issuer) !== "wrong";
  if (isSelfIssued(subject) && fits(subject)) return null;
  return candidates.find((each) => each.subject.id === subject.issuer.id && fits(each)) ?? null;
}
