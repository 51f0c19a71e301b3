/**
 * Decides whether the certificate of a client counts. The runtime verifies one only in a full handshake.
 * When a client resumes its session, the runtime calls any certificate authorized, even one that it had
 * refused, and it has no setting that ends resumption. So the process remembers what was verified.
 *
 * @module
 */

import { X509Certificate } from "node:crypto";
import type { DetailedPeerCertificate, TLSSocket } from "node:tls";
import { CertificateChain } from "../config/certificate_check.ts";

/** A certificate that a full handshake has accepted. */
interface Verified {
  /** The CAs that were trusted then. */
  readonly ca: string;
  /** The time at which the first certificate of its chain expires. */
  readonly expiresMs: number;
}

/** The CAs and the time by which a certificate is judged. */
export interface Trust {
  /** The trusted CAs in PEM. */
  readonly ca: string | undefined;
  readonly nowMs: number;
}

/** By fingerprint. The nodes of one process share it, as they share the runtime's session tickets. */
const verified = new Map<string, Verified>();
let purgeAtSize = 0;

/** Whether a client has shown a certificate that is valid and leads to one of the CAs. */
export function isTrusted(socket: TLSSocket, { ca, nowMs }: Trust): boolean {
  if (!socket.authorized || ca === undefined) return false;
  const { fingerprint256 } = socket.getPeerCertificate();
  const known = verified.get(fingerprint256);
  if (known?.ca === ca && nowMs <= known.expiresMs) return true;
  const isResumed = socket.isSessionReused();
  if (isResumed && known === undefined) return false;
  const chain = chainOf(socket, ca, nowMs);
  // The CAs or the date have changed. These checks are too lenient to admit a stranger by themselves.
  if (isResumed && chain.faultFor(AS_CLIENT, nowMs) !== null) return false;
  purge(nowMs);
  verified.set(fingerprint256, { ca, expiresMs: chain.expiry.expiresMs });
  return true;
}

/** Returns the reason why a client's certificate is refused; null if it sent none, or that is unknown. */
export function faultOf(socket: TLSSocket, { ca, nowMs }: Trust): string | null {
  const raw = socket.getPeerCertificate()?.raw;
  if (raw === undefined) return null;
  // A stranger may send a chain of any length, so only its first certificate is read.
  const cert = new X509Certificate(raw).toString();
  return new CertificateChain({ cert, ...ca === undefined ? {} : { ca } }, nowMs).faultFor(
    AS_CLIENT,
    nowMs,
  );
}

const AS_CLIENT = { isServer: false, isClient: true, url: null };

function chainOf(socket: TLSSocket, ca: string, nowMs: number): CertificateChain {
  const sent = new Set<DetailedPeerCertificate>();
  // A root is its own issuer.
  for (let each = socket.getPeerCertificate(true); each !== undefined && !sent.has(each);) {
    sent.add(each);
    each = each.issuerCertificate;
  }
  const cert = [...sent].map(({ raw }) => new X509Certificate(raw).toString()).join("\n");
  return new CertificateChain({ cert, ca }, nowMs);
}

/** Drops the certificates that have expired, each time their number has doubled. */
function purge(nowMs: number): void {
  if (verified.size < purgeAtSize) return;
  for (const [fingerprint, { expiresMs }] of verified) {
    if (expiresMs < nowMs) verified.delete(fingerprint);
  }
  purgeAtSize = 2 * verified.size + 1;
}
