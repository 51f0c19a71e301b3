// Runs the periodic rounds of peer discovery, and manages their sockets.

import { DNS_LOOKUP_MS_MAX, setDialTimer } from "./dial_timer.ts";
import type { Handshake, HandshakeIo } from "./handshake_session.ts";
import { acceptDiscovery, dialDiscovery, type DiscoveryHandler } from "./discovery_handshake.ts";
import type { SharedLinkDependencies } from "./peer_link.ts";
import { peerUrlOf } from "./peer_socket.ts";

/** A node's side of peer discovery, including the choice of the URLs to dial in each round. */
export interface DiscoveryRoundPlanner extends DiscoveryHandler {
  /** The pause before each round, in milliseconds. */
  readonly pauseMs: number;
  /** Begins a round, and returns the base URLs to dial in it. */
  nextRound(): Iterable<string>;
}

/** A node that peer discovery has found and authenticated at a URL. */
interface FoundNode {
  /** The node's id. */
  readonly peer: string;
  /** The id of the node's data directory; null if it has none. */
  readonly incarnation: string | null;
  /** The base URL that was dialed. */
  readonly url: string;
}

/**
 * Runs the rounds of peer discovery. It dials all URLs of a round at once, so that a silent one
 * delays no other.
 */
export class DiscoveryRunner {
  readonly #context: SharedLinkDependencies;
  readonly #rounds: DiscoveryRoundPlanner;
  readonly #onFound: (node: FoundNode) => void;
  /** For each URL with an attempt in progress, the function that aborts it. */
  readonly #attempts = new Map<string, () => void>();
  #cancelRound: () => void;

  constructor(
    context: SharedLinkDependencies,
    rounds: DiscoveryRoundPlanner,
    onFound: (node: FoundNode) => void,
  ) {
    this.#context = context;
    this.#rounds = rounds;
    this.#onFound = onFound;
    this.#cancelRound = this.#setRoundTimer();
  }

  /** Starts the accepting side of peer discovery on a socket. */
  accept(io: HandshakeIo): Handshake {
    return acceptDiscovery(this.#context.self, this.#rounds, io);
  }

  /** Ends the rounds and all attempts. */
  close(): void {
    this.#cancelRound();
    for (const end of this.#attempts.values()) end();
  }

  #setRoundTimer(): () => void {
    const { timers } = this.#context;
    const { pauseMs } = this.#rounds;
    return timers.setTimer(timers.nextRoundMs?.(pauseMs) ?? pauseMs, () => {
      this.#cancelRound = this.#setRoundTimer();
      for (const url of this.#rounds.nextRound()) {
        if (!this.#attempts.has(url)) this.#dial(url);
      }
    });
  }

  #dial(url: string): void {
    const { closingSockets, dial, limits, self, timers } = this.#context;
    let socket;
    try {
      socket = dial(peerUrlOf(url));
    } catch {
      return; // If this is a peer's URL, its `PeerLink` reports the error.
    }
    let handshake: Handshake | null = null;
    const forget = () => {
      cancelTimer();
      handshake?.abandon();
      this.#attempts.delete(url);
    };
    const end = () => {
      forget();
      closingSockets.terminate(socket);
    };
    const cancelTimer = setDialTimer(timers, {
      limitMs: limits.handshakeMsMax,
      lookupMsMax: DNS_LOOKUP_MS_MAX,
      isLookingUp: () => socket.isLookingUp?.() ?? false,
      onTimeout: end,
    });
    this.#attempts.set(url, end);
    const io: HandshakeIo = {
      send: (bytes) => socket.send(bytes),
      onEnd: (result) => {
        forget();
        closingSockets.close(socket);
        if (result.kind === "done") this.#onFound({ ...result, url });
      },
    };
    socket.listen({
      onOpen: () => void (handshake = dialDiscovery(self, this.#rounds, io)),
      onMessage: (bytes) => handshake?.onFrame(bytes),
      onClose: forget,
    });
  }
}
