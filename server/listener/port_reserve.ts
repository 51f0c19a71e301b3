// The reserve: a few connections that a full port admits beyond its limit. A node whose clients locked
// out its peers would lose its quorum, and one that locked out its health probes would be restarted.
//
// A peer or a probe cannot be told from a client before its first request. So the reserve admits
// anyone, but only for a short time.

import type { Clock, IncomingConnection, Timer } from "../host/host.ts";
import { closeQuietly } from "./connection.ts";

/** Most connections in the reserve. */
export const RESERVE_CONNECTIONS_MAX = 32;

/**
 * How long a connection may stay in the reserve unless it is a peer's: enough for a handshake and a
 * health probe.
 */
const NON_PEER_RESERVE_TIMEOUT_MS = 5_000;

/** The connections of the reserve, from their acceptance to their end. */
export class ConnectionReserve {
  readonly #clock: Clock;
  /**
   * The connections in the reserve that are not known to be peers, oldest first, each with the
   * timer that ends it.
   */
  readonly #unidentified = new Map<IncomingConnection, Timer>();
  readonly #peers = new Set<IncomingConnection>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get size(): number {
    return this.#unidentified.size + this.#peers.size;
  }

  /**
   * Admits a connection to the reserve, displacing another if the reserve is full. Returns whether
   * it was admitted.
   */
  maybeAdmit(incoming: IncomingConnection, sizeMax: number): boolean {
    if (this.size >= sizeMax) {
      const displaced = this.#oldestOfBusiestAddress();
      if (displaced === undefined) return false;
      this.#end(displaced);
    }
    this.#unidentified.set(
      incoming,
      this.#clock.setTimer(NON_PEER_RESERVE_TIMEOUT_MS, () => this.#end(incoming)),
    );
    return true;
  }

  /**
   * Keeps a peer's connection in the reserve, and returns the function to call when it closes. The
   * peer transport closes it unless it proves to be from a member.
   */
  keepAsPeer(incoming: IncomingConnection): () => void {
    this.#peers.add(incoming);
    return () => void this.#peers.delete(incoming);
  }

  /** Notes that a connection has ended, or has become a peer's. */
  onServed(incoming: IncomingConnection): void {
    this.#unidentified.get(incoming)?.cancel();
    this.#unidentified.delete(incoming);
  }

  #end(incoming: IncomingConnection): void {
    this.onServed(incoming);
    closeQuietly(incoming.stream);
  }

  /**
   * Chooses the connection to displace: the oldest from the address that has the most. The clients
   * of one host then displace each other, and not a peer on another host.
   */
  #oldestOfBusiestAddress(): IncomingConnection | undefined {
    const groups = Map.groupBy(this.#unidentified.keys(), ({ remoteAddress }) => remoteAddress);
    return [...groups.values()].sort((a, b) => b.length - a.length)[0]?.[0];
  }
}
