// A transport between nodes of one process, without a network.

import {
  invariant,
  LIMITS,
  type Member,
  type NodeId,
  type Transport,
  type TransportEvents,
} from "@raftkv/core";
import { MESH_LIMITS } from "../../../transport/mesh_limits.ts";

/** Options of a {@linkcode MemoryHub}. */
export interface MemoryHubOptions {
  /** Runs tasks in order after the current turn of the event loop; as microtasks if not given. */
  readonly defer?: (task: () => void) => void;
  /**
   * Most undelivered bytes from one node to another; by default the same as for a transport over
   * sockets.
   */
  readonly sendBufferBytesMax?: number;
}

interface HubNode {
  readonly id: NodeId;
  readonly events: TransportEvents;
  peers: ReadonlySet<NodeId>;
}

/** An open link. Messages are dropped if it has closed before they are delivered. */
interface HubLink {
  readonly ends: readonly [HubNode, HubNode];
  /** Undelivered bytes by receiver. */
  readonly waiting: Map<NodeId, number>;
}

/**
 * Connects transports in one process. Two nodes are linked while each is a peer of the other, unless
 * their link is cut.
 */
export class MemoryHub {
  readonly #defer: (task: () => void) => void;
  readonly #sendBufferBytesMax: number;
  readonly #nodes = new Map<NodeId, HubNode>();
  readonly #links = new Map<string, HubLink>();
  readonly #cuts = new Set<string>();

  /** Creates a hub without nodes. */
  constructor(options: MemoryHubOptions = {}) {
    this.#defer = options.defer ?? queueMicrotask;
    this.#sendBufferBytesMax = options.sendBufferBytesMax ?? MESH_LIMITS.sendBufferBytesMax;
  }

  /**
   * Opens the transport of a node. After closing it, the node may open another.
   *
   * @throws {RangeError} if the node's transport is open
   */
  open(id: NodeId, events: TransportEvents): Transport {
    if (this.#nodes.has(id)) throw new RangeError(`Cannot open "${id}": It is already open`);
    const node: HubNode = { id, events, peers: new Set() };
    this.#nodes.set(id, node);
    return {
      setPeers: (peers) => this.#setPeers(node, peers),
      send: (to, message) => this.#send(node, to, message),
      isUp: (peer) => this.#nodes.get(id) === node && this.#links.has(nodePairKey(id, peer)),
      close: () => this.#close(node),
    };
  }

  /**
   * Closes the link between two nodes until `heal` is called for them. Undelivered messages are
   * lost.
   */
  cut(a: NodeId, b: NodeId): void {
    this.#cuts.add(nodePairKey(a, b));
    this.#updateLinks("Link was cut");
  }

  /** Allows the link between two nodes again. */
  heal(a: NodeId, b: NodeId): void {
    this.#cuts.delete(nodePairKey(a, b));
    this.#updateLinks("");
  }

  #setPeers(node: HubNode, peers: readonly Member[]): void {
    if (this.#nodes.get(node.id) !== node) return;
    const before = node.peers;
    node.peers = new Set(peers.map((peer) => peer.id));
    this.#updateLinks("Peer closed the link");
    for (const id of node.peers.difference(before)) {
      const isRefused = this.#nodes.get(id)?.peers.has(node.id) === false;
      if (isRefused) this.#report(node, id, (events) => events.onPeerDown(id, NOT_A_MEMBER_REASON));
    }
  }

  #send(from: HubNode, to: NodeId, message: Uint8Array): boolean {
    invariant(message.length <= LIMITS.messageBytesMax, "a message fits in one frame");
    const pair = nodePairKey(from.id, to);
    const link = this.#links.get(pair);
    if (link === undefined || !link.ends.includes(from)) return false;
    const waiting = (link.waiting.get(to) ?? 0) + message.length;
    if (waiting > this.#sendBufferBytesMax) return false;
    link.waiting.set(to, waiting);
    const copy = message.slice();
    this.#defer(() => {
      if (this.#links.get(pair) !== link) return;
      link.waiting.set(to, (link.waiting.get(to) ?? 0) - copy.length);
      this.#nodes.get(to)?.events.onMessage(from.id, copy);
    });
    return true;
  }

  #close(node: HubNode): Promise<void> {
    if (this.#nodes.get(node.id) === node) {
      this.#nodes.delete(node.id);
      this.#updateLinks("Peer closed the link");
    }
    return Promise.resolve();
  }

  /** Opens and closes links as peers and cuts require, and reports each change to both nodes. */
  #updateLinks(reason: string): void {
    for (const [pair, link] of this.#links) {
      if (this.#isWanted(link)) continue;
      this.#links.delete(pair);
      this.#reportBoth(link, (events, peer) => events.onPeerDown(peer, reason));
    }
    for (const node of this.#nodes.values()) {
      for (const id of node.peers) {
        const other = this.#nodes.get(id);
        const pair = nodePairKey(node.id, id);
        if (other === undefined || this.#links.has(pair)) continue;
        const link: HubLink = { ends: [node, other], waiting: new Map() };
        if (!this.#isWanted(link)) continue;
        this.#links.set(pair, link);
        this.#reportBoth(link, (events, peer) => events.onPeerUp(peer, null));
      }
    }
  }

  #isWanted({ ends: [a, b] }: HubLink): boolean {
    return this.#nodes.get(a.id) === a && this.#nodes.get(b.id) === b &&
      a.peers.has(b.id) && b.peers.has(a.id) && !this.#cuts.has(nodePairKey(a.id, b.id));
  }

  #reportBoth(
    { ends: [a, b] }: HubLink,
    report: (events: TransportEvents, peer: NodeId) => void,
  ): void {
    this.#report(a, b.id, (events) => report(events, b.id));
    this.#report(b, a.id, (events) => report(events, a.id));
  }

  /** Reports to a node, unless it has closed or removed the peer meanwhile. */
  #report(node: HubNode, peer: NodeId, report: (events: TransportEvents) => void): void {
    this.#defer(() => {
      if (this.#nodes.get(node.id) === node && node.peers.has(peer)) report(node.events);
    });
  }
}

const NOT_A_MEMBER_REASON = "Peer refused: not_a_member";

/** Returns the same key for a pair of nodes in either order. */
function nodePairKey(a: NodeId, b: NodeId): string {
  return JSON.stringify(a < b ? [a, b] : [b, a]);
}
