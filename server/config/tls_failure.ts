// Explains a failed TLS handshake. Deno has two TLS clients, and their messages either name
// internal types or are too vague, like "unable to verify the first certificate".

/**
 * Returns the cause and the remedy of a failed handshake; null if the message is about something else.
 *
 * @param side Who has connected.
 */
export function explainTlsFailure(message: string, side: "node" | "command"): string | null {
  const [, explanation] = FAILURES.find(([pattern]) => pattern.test(message)) ?? [];
  if (explanation === undefined) return null;
  if (typeof explanation !== "string") return explanation[side];
  return explanation.replace("FLAG", side === "node" ? "--tls-ca" : "--cacert");
}

type Explanation = string | { readonly node: string; readonly command: string };

const FAILURES: readonly (readonly [RegExp, Explanation])[] = [
  [/InvalidContentType/, {
    node:
      "the node has no TLS; restart it with --tls-mode optional, or give this one --tls-mode off",
    command: "the node has no TLS; use http",
  }],
  [
    /HandshakePayloadTooLarge/,
    "its certificates exceed 64 KiB; leave only the cluster's own CAs in its --tls-ca",
  ],
  [
    /UnknownIssuer|BadSignature|is neither in|name of a (?:trusted|known) CA|is self-signed|unable to get local issuer|self.signed certificate/,
    {
      node:
        "its certificate is from an unknown CA; give all members the same secret and --tls-mode, " +
        "or specify the CA certificate with --tls-ca, or with DENO_CERT if TLS is off",
      command: "its certificate is from an unknown CA; specify the CA certificate with --cacert, " +
        "which raftkv ca prints for the cluster's secret",
    },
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
    "its certificate is for other hosts; use one of them in the URL, add this host to the node's " +
    "--tls-hosts, or renew its certificate file",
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
