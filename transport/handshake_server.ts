// The handshakes of accepted sockets.

import type { Handshake, HandshakeIo } from "./handshake_session.ts";
import { acceptHandshake, type AuthorizePeer, type Claim } from "./handshake.ts";
import { beginsDiscovery, type Refusal } from "./handshake_frame.ts";
import type { SharedLinkDependencies } from "./peer_link.ts";
import { IGNORE_EVENTS, type PeerSocket } from "./peer_socket.ts";

/** The callbacks through which the mesh decides about incoming connections, and takes them over. */
interface HandshakeHandlers {
  /** Returns the reason to refuse a dialer, or null. */
  readonly authorize: (dialer: DialerClaim) => Refusal | null;
  /** Takes over the socket of an authenticated dialer. */
  readonly onAuthenticated: (dialer: DialerClaim, socket: PeerSocket, version: number) => void;
  /**
   * Starts peer discovery on an accepted socket. Returns null if the node does not take part in
   * discovery.
   */
  readonly acceptDiscovery: (io: HandshakeIo) => Handshake | null;
}

/** The identity that a dialer claims. */
export interface DialerClaim extends Claim {
  /** The dialer's node id. */
  readonly from: string;
  /** The id of the dialer's data directory, if it sends one. */
  readonly incarnation: string | null;
  /**
   * The sequence number of the dialer's socket. A socket that was accepted later has a larger one.
   */
  readonly serial: number;
}

interface PendingHandshake {
  readonly socket: PeerSocket;
  readonly serial: number;
  readonly cancelTimer: () => void;
  /** Null until the first frame. */
  handshake: Handshake | null;
}

/** Runs the handshakes of accepted sockets, a limited number at a time. */
export class HandshakeServer {
  readonly #context: SharedLinkDependencies;
  readonly #handlers: HandshakeHandlers;
  readonly #pending = new Set<PendingHandshake>();
  /**
   * The refusals that were already reported. A refused dialer keeps retrying, and must not flood
   * the log.
   */
  readonly #reported = new Set<string>();
  #serial = 0;

  constructor(context: SharedLinkDependencies, handlers: HandshakeHandlers) {
    this.#context = context;
    this.#handlers = handlers;
  }

  /**
   * Starts the handshake of an accepted socket. At the limit it ends the oldest handshake: a real
   * peer needs only milliseconds.
   */
  accept(socket: PeerSocket): void {
    const { limits, timers } = this.#context;
    const [oldest] = this.#pending;
    if (oldest !== undefined && this.#pending.size >= limits.pendingHandshakesMax) {
      this.#terminate(oldest);
    }
    this.#serial += 1;
    const cancelTimer = timers.setTimer(limits.handshakeMsMax, () => this.#terminate(peer));
    const peer: PendingHandshake = { socket, serial: this.#serial, cancelTimer, handshake: null };
    this.#pending.add(peer);
    socket.listen({
      ...IGNORE_EVENTS,
      onMessage: (bytes) => {
        if (beginsDiscovery(bytes)) peer.handshake ??= this.#startDiscovery(peer);
        peer.handshake ??= this.#startHandshake(peer);
        peer.handshake.onFrame(bytes);
      },
      onClose: () => this.#forget(peer),
    });
  }

  /** Ends all handshakes. */
  close(): void {
    for (const peer of this.#pending) this.#terminate(peer);
  }

  #startHandshake(peer: PendingHandshake): Handshake {
    const { closingSockets, self } = this.#context;
    const { socket, serial } = peer;
    let run = "";
    const authorize: AuthorizePeer = (from, incarnation, claim) => {
      run = claim.run;
      return this.#handlers.authorize({ from, incarnation, serial, ...claim });
    };
    return acceptHandshake(self, authorize, {
      send: (bytes) => socket.send(bytes),
      onEnd: (result) => {
        this.#forget(peer);
        if (result.kind === "done") {
          const { peer, incarnation } = result;
          const claim = { from: peer, incarnation, serial, run, isProven: true };
          return this.#handlers.onAuthenticated(claim, socket, result.version);
        }
        if (result.kind === "refused_peer") {
          this.#reportRefusal(result);
          return closingSockets.close(socket);
        }
        closingSockets.terminate(socket);
      },
    });
  }

  #startDiscovery(peer: PendingHandshake): Handshake | null {
    return this.#handlers.acceptDiscovery({
      send: (bytes) => peer.socket.send(bytes),
      onEnd: ({ kind }) => {
        if (kind !== "done") return this.#terminate(peer);
        this.#forget(peer);
        this.#context.closingSockets.close(peer.socket);
      },
    });
  }

  /**
   * Reports a refusal once. Unauthenticated dialers can claim any id, so the number of reports is
   * limited.
   */
  #reportRefusal({ peer, refusal }: { readonly peer: string; readonly refusal: Refusal }): void {
    const refused = `${refusal} ${peer}`;
    if (
      UNREPORTED_REFUSALS.has(refusal) || this.#reported.has(refused) ||
      this.#reported.size >= REPORTED_REFUSALS_MAX
    ) return;
    this.#reported.add(refused);
    this.#context.events.onPeerRefused?.(peer, refusal);
  }

  #terminate(peer: PendingHandshake): void {
    this.#forget(peer);
    this.#context.closingSockets.terminate(peer.socket);
  }

  #forget(peer: PendingHandshake): void {
    peer.handshake?.abandon();
    peer.cancelTimer();
    peer.socket.listen(IGNORE_EVENTS);
    this.#pending.delete(peer);
  }
}

const REPORTED_REFUSALS_MAX = 16;

/**
 * Refusals that are not reported because they are normal between real peers: two dial each other at
 * once, or one dials before all members know it.
 */
const UNREPORTED_REFUSALS: ReadonlySet<Refusal> = new Set([
  "wrong_direction",
  "superseded",
  "not_a_member",
]);
