// Explains a failed TLS handshake. Deno has two TLS clients, and their messages either name
// internal types or are too vague, like "unable to verify the first certificate".

/**
 * Returns the cause and the remedy of a failed handshake; null if the message is about something else.
 *
 * @param caFlag The flag with which the connecting side names its CAs.
 */
export function explainTlsFailure(message: string, caFlag: string): string | null {
  const [, explanation] = FAILURES.find(([pattern]) => pattern.test(message)) ?? [];
  return explanation?.replace("FLAG", caFlag) ?? null;
}

const FAILURES: readonly (readonly [RegExp, string])[] = [
  [/InvalidContentType/, "the node has no TLS; use http"],
  [
    /HandshakePayloadTooLarge/,
    "its certificates exceed 64 KiB; leave only the cluster's own CAs in its --tls-ca",
  ],
  [
    /UnknownIssuer|BadSignature|is neither in|name of a (?:trusted|known) CA|is self-signed|unable to get local issuer|self.signed certificate/,
    "its certificate is from an unknown CA; specify the CA certificate with FLAG",
  ],
  [
    /certificate: Expired|certificate (?:has )?expired|" expired at/,
    "its certificate or CA has expired; check the clocks, and then renew the certificate " +
    "with raftkv certs --renew, or change the CA",
  ],
  [
    /NotValidYet|not valid yet|not yet valid|not valid before/,
    "its certificate or CA is not valid yet; check the clocks",
  ],
  [
    /not valid for name|NotValidForName|does not match certificate's altnames|but the URL has/,
    "its certificate is for other hosts; use one of them in the URL, or renew it to include this " +
    "host",
  ],
  [
    /CaUsedAsEndEntity/,
    "its certificate is that of a CA; issue one with basicConstraints=CA:FALSE, as raftkv certs does",
  ],
  [
    /UnsupportedCertVersion/,
    "its certificate is of X.509 version 1; issue one with subject alternative names",
  ],
  [
    /extended key usage|InvalidPurpose/,
    "its certificate is not for servers; issue one with the extended key usage serverAuth",
  ],
  [
    /unable to verify the first certificate/,
    "its chain is incomplete, out of date, not for servers, or from a CA that FLAG lacks; see its log",
  ],
];
