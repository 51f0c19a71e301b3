// Lets a node that has lost its data learn of its former peers. The first node of a cluster that
// later grew has no other member in its settings, but the other members keep dialing its URL for
// peer discovery.

import { configurationOf, type Member, POSITION_ZERO, type RaftTiming } from "@raftkv/core/raft";
import type { EmptyNode } from "@raftkv/core/replica";
import {
  type AuthenticatedDiscoveryMessage,
  MESH_LIMITS,
  type PeerSocket,
  SocketMesh,
} from "@raftkv/transport";
import type { Credentials } from "../auth/credentials.ts";
import { sleep, toTransportTimers } from "../host/clock.ts";
import { randomlySeededPrng } from "../host/random.ts";
import { discoveryPauseMs } from "./peer_discovery.ts";
import {
  askProcessId,
  type MembersClientOptions,
  UNLIMITED_DNS_WAIT_OPTION,
} from "./members_client.ts";

/** The empty node that listens for its former peers. */
interface EmptyNodePeerListenerOptions extends MembersClientOptions {
  readonly credentials: Credentials;
  readonly node: EmptyNode;
  readonly timing: RaftTiming;
}

/**
 * Listens for the former peers of an empty node. It accepts peer discovery from any node that knows
 * the cluster secret, but opens no links.
 */
export class EmptyNodePeerListener implements AsyncDisposable {
  readonly #options: EmptyNodePeerListenerOptions;
  readonly #mesh: SocketMesh;
  readonly #heard = new AbortController();
  /** The former peers that have dialed so far, by URL. */
  readonly #members = new Map<string, Member>();

  constructor(options: EmptyNodePeerListenerOptions) {
    const { host, credentials, node: { clusterId, id, url }, timing } = options;
    this.#options = options;
    this.#mesh = new SocketMesh({
      clusterId,
      nodeId: id,
      random: randomlySeededPrng(host),
      randomBytes: host.randomBytes,
      timers: toTransportTimers(host.clock),
      secrets: () => credentials.secrets,
      dial: (url) => host.network.dialPeer(url, credentials.certificates),
      events: { onMessage: () => {}, onPeerUp: () => {}, onPeerDown: () => {} },
    });
    this.#mesh.startDiscovery({
      acceptsAnyCluster: true,
      discoveryMessage: {
        configuration: configurationOf([]),
        position: POSITION_ZERO,
        url,
        memberUrls: [],
      },
      pauseMs: discoveryPauseMs(timing),
      nextRound: () => [],
      onDiscoveryMessage: (sender) => this.#onDiscoveryMessage(sender),
    });
  }

  /** The nodes that have shown a configuration with a member at this node's URL. */
  get members(): readonly Member[] {
    return [...this.#members.values()];
  }

  /** Takes the WebSocket of a node that has dialled this one. */
  accept(socket: PeerSocket): void {
    this.#mesh.acceptPeer(socket);
  }

  /**
   * Resolves once a former peer has dialed, or after the time within which a running one would
   * have.
   */
  async listen(): Promise<void> {
    const { host, node, timing, signal } = this.#options;
    // A peer's attempt that began while this host was unreachable has to time out first.
    const waitMs = MESH_LIMITS.handshakeMsMax + 2 * discoveryPauseMs(timing);
    const ended = AbortSignal.any([signal, this.#heard.signal]);
    try {
      // The peers must first resolve this node's host name. A request to its own URL takes about as
      // long.
      await askProcessId(node.url, {
        ...this.#options,
        ...UNLIMITED_DNS_WAIT_OPTION,
        timeoutMs: 0,
        signal: ended,
      });
      await sleep(host.clock, waitMs, ended);
    } catch (error) {
      if (!ended.aborted) throw error;
      signal.throwIfAborted();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#mesh.close();
  }

  #onDiscoveryMessage({ from: id, url, configuration }: AuthenticatedDiscoveryMessage): void {
    const ownUrl = this.#options.node.url;
    if (url === ownUrl || !configuration.members.some((member) => member.url === ownUrl)) return;
    this.#members.set(url, { id, url });
    this.#heard.abort();
  }
}
