// Finds the paths from a peer's certificate to a configured CA, with a bounded amount of work.

import { type Certificate, isSelfIssued } from "./certificate.ts";
import type { Path } from "./path_rules.ts";
import { type SignatureResult, verifySignature } from "./signature.ts";

/** The most certificates of a path, the most issuers to try, and the most signatures to verify. */
export const SEARCH_LIMITS = { lengthMax: 8, stepsMax: 256, signaturesMax: 16 } as const;

/**
 * One search for certificate chains. It matches issuer names from the peer up to a configured CA,
 * then verifies signatures from that CA downwards, so that it never computes with an untrusted key.
 */
export class PathSearch {
  /** The configured CAs, by `Certificate.id`. */
  readonly #configured: ReadonlyMap<string, Certificate>;
  /** The configured certificates, then the others that the peer has sent. */
  readonly #candidates: readonly Certificate[];
  readonly #signatures = new Map<Certificate, Map<Certificate, SignatureResult>>();
  #stepCount = 0;
  #signatureCount = 0;
  #hasHitLimit = false;
  #isUnsupported = false;
  /** The longest partial chain that did not end at a configured CA, for the error message. */
  #deadEnd: readonly Certificate[] = [];

  constructor(configured: ReadonlyMap<string, Certificate>, sent: readonly Certificate[]) {
    this.#configured = configured;
    const others = new Map(sent.filter(({ id }) => !configured.has(id)).map((it) => [it.id, it]));
    this.#candidates = [...configured.values(), ...others.values()];
  }

  /** The number of signatures that this search has checked, whether valid or not. */
  get signatureCount(): number {
    return this.#signatureCount;
  }

  /** Yields each path that begins with these certificates, and whose signatures are verified. */
  *paths(start: Path): Generator<Path> {
    const last = start.at(-1)!;
    if (this.#configured.has(last.id)) {
      if (start.findLastIndex((each, at) => !this.#isSigned(each, start[at + 1])) < 0) yield start;
      return;
    }
    if (start.length > this.#deadEnd.length) this.#deadEnd = start;
    for (const issuer of this.#issuersOf(last)) {
      if (start.some(({ id }) => id === issuer.id)) continue;
      const { lengthMax, stepsMax } = SEARCH_LIMITS;
      if (start.length >= lengthMax || ++this.#stepCount > stepsMax) {
        this.#hasHitLimit = true;
        return;
      }
      yield* this.paths([...start, issuer]);
    }
  }

  /** Returns the reason why there was no path. */
  explain(): string {
    if (this.#hasHitLimit) {
      return "Its chain is too long, or has too many certificates with the same subject";
    }
    if (this.#isUnsupported) {
      return "Its chain has a weak or unknown signature, such as SHA-1 or RSA below 2,048 bits";
    }
    const top = this.#deadEnd.at(-1)!;
    if (this.#signatureCount > 0) {
      return `Its CA "${top.issuer.text}" has the name of a trusted CA, but a signature does not match`;
    }
    if (this.#deadEnd.length === 1 && isSelfIssued(top)) {
      return "It is self-signed, and not in the CA file";
    }
    const { id, text } = top.issuer;
    if (this.#candidates.some(({ subject }) => subject.text === text && subject.id !== id)) {
      return `Its CA "${text}" has the name of a known CA, but in another encoding or with other ` +
        "attributes; issue the certificate again with that CA";
    }
    return `Its CA "${text}" is neither in the CA file nor among the intermediate CAs that follow ` +
      "the certificate";
  }

  /** Returns the possible issuers of a certificate by name. Those whose key id matches come first. */
  #issuersOf({ issuer, issuerKeyId }: Certificate): Certificate[] {
    const fits = ({ keyId }: Certificate) => Number(keyId !== null && keyId === issuerKeyId);
    return this.#candidates.filter(({ subject }) => subject.id === issuer.id)
      .sort((a, b) => fits(b) - fits(a));
  }

  /**
   * Whether an issuer has signed a certificate. The configured CA at the end of a chain has no
   * `issuer`, and passes.
   */
  #isSigned(subject: Certificate, issuer: Certificate | undefined): boolean {
    if (issuer === undefined) return true;
    const known = this.#signatures.get(subject) ?? new Map<Certificate, SignatureResult>();
    this.#signatures.set(subject, known);
    if (!known.has(issuer)) {
      if (this.#signatureCount >= SEARCH_LIMITS.signaturesMax) {
        this.#hasHitLimit = true;
        return false;
      }
      this.#signatureCount++;
      known.set(issuer, verifySignature(subject, issuer));
    }
    this.#isUnsupported ||= known.get(issuer) === "unsupported";
    return known.get(issuer) === "verified";
  }
}
