// The connections that a full port admits beyond its limit. A node that locked out its peers would lose
// its quorum to clients, and one that locked out its probes would be restarted.
//
// Nothing tells a peer or a probe from a client before its first request. So the reserve admits anyone,
// for a short time.

import type { Clock, IncomingConnection, Timer } from "../host/host.ts";
import { end } from "./connection.ts";

/** Most connections in the reserve. */
export const RESERVE_CONNECTIONS = 32;

/** The time for a handshake and a probe. */
const STAY_MS_MAX = 5_000;

/** The connections of the reserve, from their acceptance to their end. */
export class PortReserve {
  readonly #clock: Clock;
  /** Those that are not known as peers, oldest first. */
  readonly #strangers = new Map<IncomingConnection, Timer>();
  readonly #peers = new Set<IncomingConnection>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get size(): number {
    return this.#strangers.size + this.#peers.size;
  }

  /** Admits a connection, if need be in place of another. Returns whether it did. */
  maybeAdmit(incoming: IncomingConnection, sizeMax: number): boolean {
    if (this.size >= sizeMax) {
      const displaced = this.#oldestOfBusiestAddress();
      if (displaced === undefined) return false;
      this.#end(displaced);
    }
    this.#strangers.set(incoming, this.#clock.setTimer(STAY_MS_MAX, () => this.#end(incoming)));
    return true;
  }

  /**
   * Lets a connection stay, and returns the function to call at its end. The mesh ends it unless it proves
   * to be a member's.
   */
  keepAsPeer(incoming: IncomingConnection): () => void {
    this.#peers.add(incoming);
    return () => void this.#peers.delete(incoming);
  }

  /** Notes that a connection has ended, or has become a peer's. */
  onServed(incoming: IncomingConnection): void {
    this.#strangers.get(incoming)?.cancel();
    this.#strangers.delete(incoming);
  }

  #end(incoming: IncomingConnection): void {
    this.onServed(incoming);
    end(incoming.stream);
  }

  /** The clients of one host then displace each other, and no peer on another. */
  #oldestOfBusiestAddress(): IncomingConnection | undefined {
    const groups = Map.groupBy(this.#strangers.keys(), ({ remoteAddress }) => remoteAddress);
    return [...groups.values()].sort((a, b) => b.length - a.length)[0]?.[0];
  }
}
