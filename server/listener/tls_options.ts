// The options with which a node accepts TLS.

import { createSecureContext, type SecureVersion, type TLSSocketOptions } from "node:tls";
import type { Certificates } from "../config/credential_files.ts";

/**
 * Caches the TLS options by certificates and version, since parsing the private key takes longer
 * than a handshake.
 */
const OPTIONS_BY_CERTIFICATES = new WeakMap<
  Certificates,
  Map<SecureVersion | undefined, TLSSocketOptions>
>();

/**
 * Returns the options of the server's side of a handshake.
 *
 * @param version The only version to accept; TLS 1.2 and 1.3 if not given.
 */
export function cachedTlsServerOptions(
  certificates: Certificates,
  version?: SecureVersion,
): TLSSocketOptions {
  const byVersion = OPTIONS_BY_CERTIFICATES.getOrInsertComputed(certificates, () => new Map());
  return byVersion.getOrInsertComputed(version, () => ({
    secureContext: createSecureContext({
      ...certificates,
      ...version === undefined ? {} : { minVersion: version, maxVersion: version },
      honorCipherOrder: true,
    }),
    // A proxy offers both protocols, and can pass gRPC only over h2. The first request shows which
    // one the client really speaks.
    ALPNProtocols: ["h2", "http/1.1"],
    requestCert: certificates.ca !== undefined,
    // A missing or invalid certificate is refused later: an HTTP response can say what is wrong,
    // and a TLS alert cannot.
    rejectUnauthorized: false,
  }));
}
