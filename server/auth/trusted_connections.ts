// The connections, incoming and outgoing, whose other side has shown a certificate that the node's CAs
// accept. When the CAs change, each is judged again.

import { type Shown, Trust, type TrustDecision } from "@raftkv/transport/internal";
import type { Host } from "../host/host.ts";
import type { Credentials } from "./credentials.ts";

/** A connection after its handshake. */
export interface CertifiedConnection extends Shown {
  /** Ends it at once. */
  readonly end: () => void;
}

/** Judges connections by the CAs and the date of now. */
export class TrustedConnections {
  readonly #host: Pick<Host, "clock" | "scheduler">;
  readonly #open = new Set<CertifiedConnection>();
  #ca: string;
  #trust: Trust;

  constructor(credentials: Credentials, host: Pick<Host, "clock" | "scheduler">) {
    this.#host = host;
    this.#ca = credentials.certificates?.ca ?? "";
    this.#trust = new Trust(this.#ca);
    credentials.watchCertificates(({ ca = "" }) => {
      if (ca === this.#ca) return;
      this.#ca = ca;
      this.#trust = new Trust(ca);
      void this.#endRefused();
    });
  }

  /** Judges the certificates of a peer. */
  judge(shown: Shown): TrustDecision {
    return this.#trust.judge(shown, this.#host.clock.dateMs());
  }

  /** Judges a connection. One that is accepted is kept until {@linkcode TrustedConnections.forget}. */
  admit(connection: CertifiedConnection): TrustDecision {
    const decision = this.judge(connection);
    if (decision.kind === "accepted") this.#open.add(connection);
    return decision;
  }

  /** Drops a connection that has ended. */
  forget(connection: CertifiedConnection): void {
    this.#open.delete(connection);
  }

  /** Works in slices: each of thousands of connections may have a signature of its own. */
  async #endRefused(): Promise<void> {
    const { scheduler } = this.#host;
    for (const connection of [...this.#open]) {
      if (scheduler.isSpent) await scheduler.pause();
      if (!this.#open.has(connection)) continue;
      if (this.judge(connection).kind === "accepted") continue;
      this.forget(connection);
      connection.end();
    }
  }
}
