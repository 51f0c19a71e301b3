// Tracks the incoming and outgoing connections whose peer has presented a certificate that the
// node's CAs accept. When the CAs change, each connection is checked again.

import {
  CertificateVerifier,
  type PresentedCertificates,
  type TrustDecision,
} from "@raftkv/transport";
import type { Host } from "../host/host.ts";
import type { Credentials } from "./credentials.ts";

/** A TLS connection whose handshake is complete, with the certificates that the peer presented. */
export interface CertifiedConnection extends PresentedCertificates {
  /** Closes the connection at once. */
  readonly end: () => void;
}

/**
 * Verifies peer certificates against the current CAs and date, and closes accepted connections that
 * are no longer trusted after the CAs change.
 */
export class TrustedConnections {
  readonly #host: Pick<Host, "clock" | "scheduler">;
  readonly #open = new Set<CertifiedConnection>();
  #ca: string;
  #trust: CertificateVerifier;

  constructor(credentials: Credentials, host: Pick<Host, "clock" | "scheduler">) {
    this.#host = host;
    this.#ca = credentials.certificates?.ca ?? "";
    this.#trust = new CertificateVerifier(this.#ca);
    credentials.watchCertificates(({ ca = "" }) => {
      if (ca === this.#ca) return;
      this.#ca = ca;
      this.#trust = new CertificateVerifier(ca);
      void this.#closeUntrusted();
    });
  }

  /** Decides whether the certificates that a peer presented are trusted now. */
  verify(shown: PresentedCertificates): TrustDecision {
    return this.#trust.verify(shown, this.#host.clock.dateMs());
  }

  /**
   * Decides whether a connection's certificates are trusted. An accepted connection is tracked
   * until {@linkcode TrustedConnections.forget}, and checked again if the CAs change.
   */
  admit(connection: CertifiedConnection): TrustDecision {
    const decision = this.verify(connection);
    if (decision.kind === "accepted") this.#open.add(connection);
    return decision;
  }

  /** Stops tracking a connection that has closed. */
  forget(connection: CertifiedConnection): void {
    this.#open.delete(connection);
  }

  /**
   * Closes the connections that the current CAs no longer accept. It pauses for other work in
   * between, since thousands of connections may each need a signature check.
   */
  async #closeUntrusted(): Promise<void> {
    const { scheduler } = this.#host;
    for (const connection of [...this.#open]) {
      if (scheduler.isSpent) await scheduler.pause();
      if (!this.#open.has(connection)) continue;
      if (this.verify(connection).kind === "accepted") continue;
      this.forget(connection);
      connection.end();
    }
  }
}
