// Decides whether one set of a node's certificates works: by the rules, and then by a handshake.
// The handshake finds what Deno's TLS cannot use, such as a key on Ed448 or secp256k1, RSA of 1,024 bits,
// or an RSA-PSS signature whose salt is longer than its hash.

import { CertificateChain, type CertificateUse } from "../config/certificate_check.ts";
import type { Certificates } from "../config/credential_files.ts";
import type { Clock } from "../host/host.ts";

/** Runs a handshake of a node with itself, and rejects if it fails. */
export type Handshake = (certificates: Certificates, options: {
  /** Whether the client's side shows the certificate, too. */
  readonly isClient: boolean;
  /** The CAs of the client's side, in PEM; null if they are unknown, so that only the key is tried. */
  readonly trusted: string | null;
  readonly signal: AbortSignal;
}) => Promise<void>;

/** Dependencies of a validator. */
export interface ValidatorOptions {
  readonly use: CertificateUse;
  readonly clock: Clock;
  /** Null to apply only the rules. */
  readonly handshake: Handshake | null;
  /** Called when a handshake has changed the result. */
  readonly onChange: () => void;
}

/** The result so far. It is `pending` until the first handshake has ended. */
export type CertificateStatus =
  | { readonly kind: "pending" | "passed" }
  | { readonly kind: "failed"; readonly reason: string };

const HANDSHAKE_MS_MAX = 10_000;

/** Keeps what the checks of each second need not repeat: signatures, and a handshake that succeeded. */
export class CertificateValidator implements Disposable {
  readonly certificates: Certificates;
  readonly chain: CertificateChain;
  readonly #options: ValidatorOptions;
  #ofHandshake: CertificateStatus = { kind: "pending" };
  #running: AbortController | null = null;
  #isDisposed = false;

  constructor(certificates: Certificates, options: ValidatorOptions) {
    this.certificates = certificates;
    this.chain = new CertificateChain(certificates, options.clock.dateMs());
    this.#options = options;
  }

  /** Returns the result for now. It repeats a handshake that has failed, whose cause may pass. */
  check(): CertificateStatus {
    const { use, clock, handshake } = this.#options;
    const reason = this.chain.faultFor(use, clock.dateMs());
    if (reason !== null) return { kind: "failed", reason };
    if (handshake === null) return { kind: "passed" };
    if (this.#ofHandshake.kind !== "passed" && this.#running === null) void this.#run(handshake);
    return this.#ofHandshake;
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
      .then((): CertificateStatus => ({ kind: "passed" }), failureOf);
    timer.cancel();
    this.#running = null;
    if (this.#isDisposed || result.kind === this.#ofHandshake.kind) return;
    this.#ofHandshake = result;
    onChange();
  }
}

function failureOf(error: unknown): CertificateStatus {
  const cause = error instanceof Error ? error.message : String(error);
  const reason = `A handshake of the node with itself fails (${cause}); for the certificate and ` +
    "its CAs, use keys on P-256 or P-384, or RSA of 2,048 to 4,096 bits without PSS";
  return { kind: "failed", reason };
}
