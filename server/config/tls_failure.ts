// Explains a failed TLS handshake. Deno has two TLS clients, and their messages either name
// internal types or are too vague, like "unable to verify the first certificate".

import { FLAG_NAMES, type SettingNames } from "./setting_names.ts";

/**
 * Returns the cause and the remedy of a failed handshake; null if the message is about something else.
 *
 * @param node The names of the settings of the node that has connected; null if a command has.
 */
export function explainTlsFailure(message: string, node: SettingNames | null): string | null {
  const [, explanation = null] = FAILURES.find(([pattern]) => pattern.test(message)) ?? [];
  return typeof explanation === "function" ? explanation(node) : explanation;
}

type Explanation = string | ((node: SettingNames | null) => string);

const FAILURES: readonly (readonly [RegExp, Explanation])[] = [
  [
    /InvalidContentType/,
    (node) =>
      node === null
        ? "the node has no TLS; use http"
        : `the node has no TLS; restart it with ${node.of("tls-mode", "optional")}, ` +
          `or give this one ${node.of("tls-mode", "off")}`,
  ],
  [
    /HandshakePayloadTooLarge/,
    (node) =>
      "its certificates exceed 64 KiB; leave only the cluster's own CAs in its " +
      (node ?? FLAG_NAMES).of("tls-ca"),
  ],
  [
    /UnknownIssuer|BadSignature|is neither in|name of a (?:trusted|known) CA|is self-signed|unable to get local issuer|self.signed certificate/,
    (node) =>
      "its certificate is from an unknown CA; " +
      (node === null
        ? "specify the CA certificate with --cacert, which raftkv ca prints for the cluster's secret"
        : `give all members the same secret and ${node.of("tls-mode")}, or specify the CA ` +
          `certificate with ${node.of("tls-ca")}, or with DENO_CERT if TLS is off`),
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
    (node) =>
      "its certificate is for other hosts; use one of them in the URL, add this host to the node's " +
      `${(node ?? FLAG_NAMES).of("tls-hosts")}, or renew its certificate file`,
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
    (node) =>
      "its chain is incomplete, out of date, not for servers, or from a CA that " +
      `${node?.of("tls-ca") ?? "--cacert"} lacks; see its log`,
  ],
];
