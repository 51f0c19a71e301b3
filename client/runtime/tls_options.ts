// The certificates of a client.

/**
 * The certificates of the trusted authorities in PEM, or a function that returns the current ones. The
 * client calls the function when it is created, and at most four times a second while it refuses a
 * node's certificate. If a call fails, the client keeps the authorities that it has, at first none.
 */
export type CaSource = string | (() => string | Promise<string>);

/**
 * The certificates of a client, each as the content of a PEM file.
 *
 * The runtime checks the certificate of a node. Deno trusts its public CAs in addition to `ca`. It
 * ignores key usages, and the dates and constraints of `ca`. It refuses a node that presents a CA's
 * certificate as its own.
 *
 * @typeParam Ca The type of `ca`. With {@linkcode CaSource}, it may be a function.
 */
export interface TlsOptions<Ca extends CaSource = string> {
  /** The authority that has signed the certificates of the nodes. */
  readonly ca?: Ca;
  /** The client's own certificate, for nodes that ask for one. */
  readonly cert?: string;
  /** The private key of `cert`. */
  readonly key?: string;
}

/** Returns the value of a field of `tls`, or throws a `TypeError` if it is not PEM. */
export function checkPem(name: string, text: string): string {
  if (`${text}`.includes("-----BEGIN ")) return `${text}`;
  throw new TypeError(`Cannot use tls.${name}: Expected the contents of a PEM file`);
}
