// The certificates of a client.

/**
 * The certificates of a client: the content of files in PEM. Node needs version 20.16 or later for them.
 *
 * The runtime checks the certificate of a node. Deno trusts its public CAs besides `ca`. It ignores key
 * usages, and the dates and constraints of `ca`. It refuses a CA's certificate as that of a node.
 */
export interface TlsOptions {
  /** The authority that has signed the certificates of the nodes. */
  readonly ca?: string;
  /** The client's own certificate, for nodes that ask for one. */
  readonly cert?: string;
  /** The private key of that certificate. */
  readonly key?: string;
}
