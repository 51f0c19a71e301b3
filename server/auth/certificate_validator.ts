// Decides whether one set of a node's certificates works: first by static checks of the chain, and
// then by a trial handshake. The handshake finds what Deno's TLS cannot use, such as a key on Ed448
// or secp256k1, RSA of 1,024 bits, or an RSA-PSS signature whose salt is longer than its hash.

import { errorMessageOf } from "@raftkv/core";
import { CertificateChain, type CertificateUse } from "../config/certificate_check.ts";
import type { Certificates } from "../config/credential_files.ts";
import type { Clock } from "../host/host.ts";

/** Tests certificates with a TLS handshake of the node with itself, and rejects if that fails. */
export type Handshake = (certificates: Certificates, options: {
  /** Whether the client side of the handshake also presents the certificate, as in mutual TLS. */
  readonly isClient: boolean;
  /**
   * The CAs that the client side trusts, in PEM; null if they are unknown, so that only the key is
   * tested.
   */
  readonly trusted: string | null;
  readonly signal: AbortSignal;
}) => Promise<void>;

export interface CertificateValidatorOptions {
  readonly use: CertificateUse;
  readonly clock: Clock;
  /** Runs the trial handshake; null to rely on the static checks of the chain alone. */
  readonly handshake: Handshake | null;
  /** Called when a finished handshake has changed the `CertificateValidationStatus`. */
  readonly onChange: () => void;
}

/**
 * Whether a node's certificates are usable. `pending` means that they pass the static checks, and
 * that the first trial handshake has not ended yet.
 */
type CertificateValidationStatus =
  | { readonly kind: "pending" | "passed" }
  | { readonly kind: "failed"; readonly reason: string };

const HANDSHAKE_MS_MAX = 10_000;

/**
 * Checks one set of certificates. The check runs every second, so the validator remembers the
 * costly results: verified signatures, and a trial handshake that has succeeded.
 */
export class CertificateValidator implements Disposable {
  readonly certificates: Certificates;
  readonly chain: CertificateChain;
  readonly #options: CertificateValidatorOptions;
  #handshakeStatus: CertificateValidationStatus = { kind: "pending" };
  #running: AbortController | null = null;
  #isDisposed = false;

  constructor(certificates: Certificates, options: CertificateValidatorOptions) {
    this.certificates = certificates;
    this.chain = new CertificateChain(certificates, options.clock.dateMs());
    this.#options = options;
  }

  /**
   * Returns whether the certificates are usable now. If the static checks pass, and no trial
   * handshake has passed or is running, it starts one in the background, since the cause of an
   * earlier failure may be temporary.
   */
  check(): CertificateValidationStatus {
    const { use, clock, handshake } = this.#options;
    const reason = this.chain.faultFor(use, clock.dateMs());
    if (reason !== null) return { kind: "failed", reason };
    if (handshake === null) return { kind: "passed" };
    if (this.#handshakeStatus.kind !== "passed" && this.#running === null) {
      void this.#run(handshake);
    }
    return this.#handshakeStatus;
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.#running?.abort();
  }

  async #run(handshake: Handshake): Promise<void> {
    const { use: { isClient }, clock, onChange } = this.#options;
    const trusted = isClient ? this.certificates.ca ?? null : this.chain.topIssuer;
    const running = this.#running = new AbortController();
    const timer = clock.setTimer(HANDSHAKE_MS_MAX, () => running.abort(new Error("Timed out")));
    const result = await handshake(this.certificates, { isClient, trusted, signal: running.signal })
      .then((): CertificateValidationStatus => ({ kind: "passed" }), failedHandshakeStatus);
    timer.cancel();
    this.#running = null;
    if (this.#isDisposed || result.kind === this.#handshakeStatus.kind) return;
    this.#handshakeStatus = result;
    onChange();
  }
}

function failedHandshakeStatus(error: unknown): CertificateValidationStatus {
  const cause = errorMessageOf(error);
  const reason = `A handshake of the node with itself fails (${cause}); for the certificate and ` +
    "its CAs, use keys on P-256 or P-384, or RSA of 2,048 to 4,096 bits without PSS";
  return { kind: "failed", reason };
}
