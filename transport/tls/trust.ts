// Verifies the certificates of every peer over `node:tls`, whether client or server. The runtime's
// own decision is never enough to admit a peer: it accepts any resumed session, checks no dates of
// a configured CA, and in 2.9.6 compares only names for version 1. This check needs no memory of earlier
// handshakes, since a resumed session keeps its whole chain.
//
// The check refuses these, which `openssl verify` accepts:
// - a peer's certificate of version 1, or that of a CA unless it is configured itself;
// - a host that is only in the common name, or matches a partial wildcard such as `n*.example.com`;
// - a wildcard that covers an excluded name;
// - a name constraint on subjects, or on a name of the peer that is neither a host nor an address;
// - critical policies below the configured CA;
// - a CA on Ed448 or secp256k1, or more than six intermediate CAs;
// - an issuer's name in another encoding than in the issuer's own certificate.
//
// Unlike OpenSSL, it ignores `nsCertType`, and applies no name constraints to the common name.

import { createHash } from "node:crypto";
import { type Certificate, decodePemCertificates, parseCertificate } from "./certificate.ts";
import { DERIVED_CA_NAME_PREFIX } from "./derived_name.ts";
import { certificateHosts } from "./names.ts";
import { faultOfPath, faultOfVersionOrUniqueIds, type Path, type Role } from "./path_rules.ts";
import { PathSearch } from "./path_search.ts";

/** The result of verifying a peer's certificates. */
export type TrustDecision =
  | {
    readonly kind: "accepted";
    /**
     * The common name of the peer; null unless it has exactly one, or if a derived CA has signed it.
     * Every node holds the key of that CA, so it vouches for no client.
     */
    readonly commonName: string | null;
    /** Whether its certificate names a host or an address, as that of a node does. */
    readonly hasHost: boolean;
  }
  | { readonly kind: "refused"; readonly reason: string };

/** The certificates that a peer has presented, and whether it acts as a client or a server. */
export interface PresentedCertificates {
  /** Returns the peer's own certificate and then any others, in DER. */
  readonly chain: () => readonly Uint8Array[];
  readonly role: Role;
}

/** The most accepted certificate chains that one `CertificateVerifier` caches. */
export const CACHED_DECISIONS_MAX = 4_096;

/** A cached decision, and the period in which all certificates of its chain are valid. */
interface CachedDecision {
  readonly decision: TrustDecision;
  readonly startsMs: number;
  readonly expiresMs: number;
}

/**
 * Verifies peers' certificates against one fixed list of CAs. A new list needs a new instance, so
 * that no cached decision outlives its CA.
 */
export class CertificateVerifier {
  readonly #configured: ReadonlyMap<string, Certificate>;
  /**
   * An LRU cache of accepted chains, keyed by a hash of role and chain. Refused chains are not
   * cached.
   */
  readonly #accepted = new Map<string, CachedDecision>();
  #signatureCount = 0;

  /**
   * @param authorities The trusted CAs, as PEM text or already parsed. Malformed ones are skipped.
   */
  constructor(authorities: string | readonly Certificate[]) {
    const all = typeof authorities === "string"
      ? parseWellFormedCertificates(decodePemCertificates(authorities))
      : authorities;
    this.#configured = new Map(all.map((each) => [each.id, each]));
  }

  /** The number of signatures checked so far, and of cached decisions. */
  get counts(): { readonly signatures: number; readonly decisions: number } {
    return { signatures: this.#signatureCount, decisions: this.#accepted.size };
  }

  /**
   * Verifies a peer's certificates at `nowMs`, in milliseconds since 1970. It never throws: an
   * error refuses the peer.
   */
  verify({ chain, role }: PresentedCertificates, nowMs: number): TrustDecision {
    try {
      return this.#verify(chain(), role, nowMs);
    } catch (error) {
      return { kind: "refused", reason: `The certificate check threw an error: ${error}` };
    }
  }

  #verify(chain: readonly Uint8Array[], role: Role, nowMs: number): TrustDecision {
    if (chain.length === 0) {
      return { kind: "refused", reason: "Send a certificate of X.509 version 3" };
    }
    const key = chainCacheKey(chain, role);
    let known = this.#accepted.get(key);
    this.#accepted.delete(key);
    if (known === undefined || !(known.startsMs <= nowMs && nowMs <= known.expiresMs)) {
      const path = this.#findPath(chain, role, nowMs);
      if (typeof path === "string") return { kind: "refused", reason: path };
      const isDerived = path.at(-1)!.subject.commonName?.startsWith(DERIVED_CA_NAME_PREFIX);
      const commonName = isDerived === true ? null : path[0].subject.commonName;
      known = {
        decision: { kind: "accepted", commonName, hasHost: certificateHosts(path[0]).length > 0 },
        startsMs: Math.max(...path.map(({ startsMs }) => startsMs)),
        expiresMs: Math.min(...path.map(({ expiresMs }) => expiresMs)),
      };
    }
    this.#accepted.set(key, known);
    if (this.#accepted.size > CACHED_DECISIONS_MAX) {
      this.#accepted.delete(this.#accepted.keys().next().value!);
    }
    return known.decision;
  }

  /** Returns a certificate chain that satisfies all rules, or the reason why there is none. */
  #findPath([own, ...sent]: readonly Uint8Array[], role: Role, nowMs: number): Path | string {
    const leaf = parseCertificate(own!);
    if (leaf === null) return "It is not well-formed DER";
    let fault = faultOfVersionOrUniqueIds(leaf);
    if (fault !== null) return fault;
    const search = new PathSearch(this.#configured, parseWellFormedCertificates(sent));
    try {
      for (const path of search.paths([leaf])) {
        const next = faultOfPath(path, { role, nowMs });
        if (next === null) return path;
        fault ??= next;
      }
      return fault ?? search.explain();
    } finally {
      this.#signatureCount += search.signatureCount;
    }
  }
}

/** Parses DER-encoded certificates, and skips the malformed ones. */
export function parseWellFormedCertificates(all: readonly Uint8Array[]): Certificate[] {
  return all.flatMap((der) => parseCertificate(der) ?? []);
}

function chainCacheKey(chain: readonly Uint8Array[], role: Role): string {
  const hash = createHash("sha256").update(JSON.stringify([role, chain.map((der) => der.length)]));
  for (const der of chain) hash.update(der);
  return hash.digest("base64");
}
