// The transport of one node, with one connection to each peer.

import {
  invariant,
  type NodeId,
  type Peer,
  type Transport,
  type TransportEvents,
} from "@raftkv/core";
import { SocketCloserWithDeadline } from "./closing_sockets.ts";
import { PROTOCOL_VERSIONS, systemRandomBytes } from "./handshake.ts";
import {
  ID_BYTES_MAX,
  isEncodableId,
  isValidDataDirectoryId,
  type Refusal,
} from "./handshake_frame.ts";
import { type DiscoveryRoundPlanner, DiscoveryRunner } from "./discovery_runner.ts";
import { MESH_LIMITS, type MeshLimits } from "./mesh_limits.ts";
import { type LinkReport, PeerLink, type SharedLinkDependencies } from "./peer_link.ts";
import type { DialPeer, PeerSocket } from "./peer_socket.ts";
import { peerAuthenticatorOf, rotatingAuthenticator } from "./proof.ts";
import { type DialerClaim, HandshakeServer } from "./handshake_server.ts";
import type { RosterExchange } from "./roster_exchange.ts";
import { DuplicateProcessDetector } from "./duplicate_process_detector.ts";
import { systemTimers, type Timers } from "./timers.ts";

/** Options of a mesh, which is one node's connections to all its peers. */
export interface MeshOptions {
  /** The cluster's id: 1 to 64 bytes. Nodes of different clusters refuse each other. */
  readonly clusterId: string;
  /** This node's id: 1 to 64 bytes. */
  readonly nodeId: NodeId;
  /**
   * The id of this node's data directory: 32 lower-case hex digits, not all zero. If it is absent,
   * a peer that expects one refuses this node.
   */
  readonly incarnation?: string;
  /** The secret of the cluster. Without one, anybody who reaches the port can join as a member. */
  readonly secret?: string;
  /**
   * Returns the current cluster secrets, and replaces `secret` so that it can be rotated. The node
   * authenticates with the first one, and accepts peers that know any of them.
   */
  readonly secrets?: () => readonly string[];
  /** Returns the oldest protocol version to accept for a new link. */
  readonly versionMin?: () => number;
  /**
   * Supplies this node's member list for the handshake, and checks those of peers. If omitted, no
   * member lists are exchanged.
   */
  readonly rosters?: RosterExchange;
  /** Receiver of messages and connection changes. */
  readonly events: TransportEvents;
  /** Source of the random delays between attempts: numbers in [0, 1). */
  readonly random: () => number;
  /**
   * The source of unpredictable bytes for nonces and for the id of the process. Default: the
   * system's secure generator.
   */
  readonly randomBytes?: (count: number) => Uint8Array<ArrayBuffer>;
  /** Source of timers; the system's if not given. */
  readonly timers?: Timers;
  /** Opens sockets. */
  readonly dial: DialPeer;
  /** Timeouts and limits; {@linkcode MESH_LIMITS} if not given. */
  readonly limits?: MeshLimits;
}

/** A transport over sockets. The host passes it the sockets that its listener accepts. */
export interface Mesh extends Transport {
  /**
   * Starts the handshake of a socket that was accepted under {@linkcode PEER_PATH}. Call it in the
   * turn of the event loop in which the socket was created.
   */
  acceptPeer(socket: PeerSocket): void;

  /** Returns the state of every connection, in the order in which the peers were given. */
  links(): readonly LinkReport[];

  /** Closes the links whose protocol version is older than `versionMin` now allows. */
  closeOutdated(): void;
}

/**
 * Opens a mesh over any kind of sockets. {@linkcode Transport.setPeers} starts its connections.
 *
 * @throws {RangeError} if an id is empty, longer than 64 bytes or ill-formed, the incarnation is
 *   not 32 hex digits, or the secret is empty
 */
export function openMeshOver(options: MeshOptions): Mesh {
  return new SocketMesh(options);
}

/** A node's connections to all its peers. Beyond `Mesh`, it also runs peer discovery. */
export class SocketMesh implements Mesh {
  readonly #nodeId: NodeId;
  readonly #context: SharedLinkDependencies;
  readonly #handshakeServer: HandshakeServer;
  readonly #links = new Map<string, PeerLink>();
  /**
   * For each peer, the sequence number of the newest accepted socket that opened a link, or whose
   * process the duplicate process detector held back. Older sockets are refused.
   */
  readonly #serials = new Map<string, number>();
  /** For each peer, the detector of two processes that connect with its id. */
  readonly #processDetectors = new Map<string, DuplicateProcessDetector>();
  #discovery: DiscoveryRunner | null = null;
  #closing: Promise<void> | null = null;

  /** Checks the options as {@linkcode openMeshOver} does, and dials nobody yet. */
  constructor(options: MeshOptions) {
    const { nodeId, timers = systemTimers, limits = MESH_LIMITS } = options;
    requireEncodableId("cluster id", options.clusterId);
    requireEncodableId("node id", nodeId);
    const { incarnation = null, randomBytes = systemRandomBytes } = options;
    if (incarnation !== null && !isValidDataDirectoryId(incarnation)) {
      throw new RangeError(`Cannot use incarnation "${incarnation}": It must be 32 hex digits`);
    }
    this.#nodeId = nodeId;
    this.#context = {
      self: {
        clusterId: options.clusterId,
        nodeId,
        incarnation,
        run: randomBytes(16).toHex(),
        randomBytes,
        get versions() {
          const { min, max } = PROTOCOL_VERSIONS;
          return { min: Math.max(min, options.versionMin?.() ?? min), max };
        },
        rosters: options.rosters,
        prover: options.secrets === undefined
          ? peerAuthenticatorOf(options.secret)
          : rotatingAuthenticator(options.secrets),
      },
      events: options.events,
      dial: options.dial,
      timers,
      random: options.random,
      limits,
      closingSockets: new SocketCloserWithDeadline(timers, limits.closeMsMax),
    };
    this.#handshakeServer = new HandshakeServer(this.#context, {
      authorize: (dialer) => this.#authorize(dialer),
      onAuthenticated: (dialer, socket, version) => this.#onAuthenticated(dialer, socket, version),
      acceptDiscovery: (io) => this.#discovery?.accept(io) ?? null,
    });
  }

  /** Whether a long message of any peer has arrived in part. */
  get isReceiving(): boolean {
    return this.#links.values().some((link) => link.isReceiving);
  }

  /**
   * Starts the periodic rounds of peer discovery, and accepts discovery from other nodes from now
   * on.
   */
  startDiscovery(rounds: DiscoveryRoundPlanner): void {
    invariant(this.#discovery === null, "peer discovery starts only once");
    if (this.#closing !== null) return;
    this.#discovery = new DiscoveryRunner(this.#context, rounds, ({ peer, incarnation, url }) => {
      const link = this.#links.get(peer);
      if (link?.accepts(incarnation) === true) link.onFoundAt(url);
    });
  }

  setPeers(peers: readonly Peer[]): void {
    if (this.#closing !== null) return;
    for (const peer of peers) {
      requireEncodableId("peer id", peer.id);
      invariant(peer.id !== this.#nodeId, "a node is not its own peer");
    }
    const wanted = new Set<string>(peers.map((peer) => peer.id));
    for (const [id, link] of this.#links) {
      if (wanted.has(id)) continue;
      this.#links.delete(id);
      this.#serials.delete(id);
      this.#processDetectors.get(id)?.stopWaiting();
      this.#processDetectors.delete(id);
      link.stop();
    }
    for (const peer of peers) {
      const link = this.#links.get(peer.id);
      if (link === undefined) this.#addLink(peer);
      else link.setPeer(peer);
    }
  }

  send(to: NodeId, message: Uint8Array): boolean {
    return this.#links.get(to)?.send(message) ?? false;
  }

  isUp(peer: NodeId): boolean {
    return this.#links.get(peer)?.isUp ?? false;
  }

  acceptPeer(socket: PeerSocket): void {
    if (this.#closing === null) this.#handshakeServer.accept(socket);
    else this.#context.closingSockets.terminate(socket);
  }

  links(): readonly LinkReport[] {
    return [...this.#links.values()].map((link) => link.report);
  }

  closeOutdated(): void {
    for (const link of this.#links.values()) link.closeIfOutdated();
  }

  close(): Promise<void> {
    this.#closing ??= this.#shutDown();
    return this.#closing;
  }

  #addLink(peer: Peer): void {
    const link = new PeerLink(peer, isDialer(this.#nodeId, peer.id), this.#context);
    this.#links.set(peer.id, link);
    this.#processDetectors.set(peer.id, new DuplicateProcessDetector(link, this.#context));
    link.start();
  }

  #authorize({ from, incarnation, serial, run, isProven }: DialerClaim): Refusal | null {
    const link = this.#links.get(from);
    if (link === undefined) return "not_a_member";
    if (!link.accepts(incarnation)) return "other_incarnation";
    if (!link.mayPeerDial) return "wrong_direction";
    // An old attempt must not replace the connection of a newer one.
    if (serial < (this.#serials.get(from) ?? 0)) return "superseded";
    // The check for duplicate processes may close the link or tell the dialer to stop, so it waits
    // until both sides are authenticated.
    if (!isProven) return null;
    const refusal = this.#processDetectors.get(from)!.rejectionReason(run);
    // Only a socket that is accepted from now on proves that the earlier process is alive.
    if (refusal === "superseded") this.#serials.set(from, serial);
    return refusal;
  }

  #onAuthenticated(
    { from, incarnation, serial, run }: DialerClaim,
    socket: PeerSocket,
    version: number,
  ): void {
    this.#serials.set(from, serial);
    this.#processDetectors.get(from)?.admit(run);
    this.#links.get(from)?.adopt(socket, incarnation, version);
  }

  async #shutDown(): Promise<void> {
    for (const link of this.#links.values()) link.stop();
    for (const detector of this.#processDetectors.values()) detector.stopWaiting();
    this.#links.clear();
    this.#discovery?.close();
    this.#handshakeServer.close();
    await this.#context.closingSockets.allClosed();
  }
}

/**
 * Whether this node dials the peer: the one with the smaller id does. If both did, each could keep
 * a different connection and close the other's. The other node dials only while the first may not
 * know its address (`isUnaware`), or to prove the URL of the first (`mustBeDialed`).
 */
function isDialer(self: string, peer: string): boolean {
  return self < peer;
}

function requireEncodableId(what: string, id: string): void {
  if (isEncodableId(id)) return;
  throw new RangeError(`Cannot use ${what} "${id}": It must have 1 to ${ID_BYTES_MAX} bytes`);
}
