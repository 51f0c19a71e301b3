// What the benchmark and a program of clients agree on.
//
// The program gets its settings as JSON in the variable FLEET, and ends with its standard input. It
// prints a line when it starts its first client, and one for each change of a client:
//
//     starting
//     watching CLIENT
//     registered CLIENT KEY
//     lost CLIENT KEY
//
// Each lease has a key of its own.

/** The time that a lease lives after each renewal. */
export const LEASE_SECONDS = 10;
/** The prefix of the keys under the leases. */
export const SERVICE_PREFIX = "services/";
/** The prefix that each client watches. */
export const CONFIG_PREFIX = "config/";

/** The settings of a program of clients. */
export interface ClientSettings {
  readonly endpoints: readonly string[];
  /** The authority of the nodes' certificates, in PEM. */
  readonly ca: string;
  readonly token: string | undefined;
  /** The number of clients, which start evenly over one second. */
  readonly size: number;
  readonly leaseSeconds: number;
  readonly servicePrefix: string;
  readonly configPrefix: string;
}
