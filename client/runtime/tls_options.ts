// The certificates of a client.

/**
 * The certificates of a client, each as the content of a PEM file.
 *
 * The runtime checks the certificate of a node. Deno trusts its public CAs in addition to `ca`. It
 * ignores key usages, and the dates and constraints of `ca`. It refuses a node that presents a CA's
 * certificate as its own.
 */
export interface TlsOptions {
  /** The authority that has signed the certificates of the nodes. */
  readonly ca?: string;
  /** The client's own certificate, for nodes that ask for one. */
  readonly cert?: string;
  /** The private key of `cert`. */
  readonly key?: string;
}
