// Chooses the peers that a node is connected to, and the URLs under which it looks for them.

import type { Peer, Transport } from "@raftkv/core";
import type { Member, NodeId } from "@raftkv/core/raft";
import type { Replica } from "@raftkv/core/replica";
import type { Clock, Timer } from "../host/host.ts";

/** Dependencies of the connections. */
export interface PeerConnectionsOptions {
  readonly clock: Clock;
  readonly replica: Pick<
    Replica<unknown>,
    "configuration" | "id" | "leaderId" | "members" | "peers"
  >;
  readonly transport: Transport;
  /** The URL under which others reach the node. */
  readonly url: string;
  /** The members in the settings. The list may be out of date: only its URLs count. */
  readonly listed: readonly Member[];
  /** Members that another node named, perhaps this node among them. */
  readonly knownMembers: readonly Member[];
  /** Ends all timers when it is aborted. */
  readonly signal: AbortSignal;
  /** Called when the node has closed a connection for good; the transport does not report that. */
  readonly onDropped: (peer: NodeId) => void;
}

/**
 * Connects the node to the members in its log. A node whose log is behind may know only former members:
 * until it has caught up, it also connects to members that other nodes named and to those that it has
 * admitted, since the leader or the only possible one may be among them.
 *
 * The log may also have an old URL of a member that has moved. So the node tries every URL that the
 * settings or another node named for that member. A node that has moved itself connects to all peers
 * until the log has its new URL, since they may know only the old one.
 *
 * A leader links with a learner that is to become a voter only by dialing its URL. A process to which that
 * URL does not lead, such as a clone, gets no entry: it never catches up, and replaces no member.
 */
export class PeerConnections {
  readonly #options: PeerConnectionsOptions;
  /** URLs of members besides those in the log, the newest last. */
  readonly #urls = new Map<string, Member>();
  #knownMembers: readonly Member[];
  /** The peers that the node is or should be connected to. */
  #peers: readonly Member[] = [];
  #admitted: readonly Member[] = [];
  /** The peers that the transport got last. */
  #linked: readonly Peer[] = [];
  /** Removed members among the peers, each with the timer that closes its connection. */
  readonly #leaving = new Map<NodeId, Timer>();

  /** Connects to no peer before the first call of {@linkcode PeerConnections.update}. */
  constructor(options: PeerConnectionsOptions) {
    const { listed, knownMembers, signal } = options;
    this.#options = options;
    this.#knownMembers = knownMembers;
    for (const member of [...listed, ...knownMembers]) this.#noteUrl(member);
    signal.addEventListener("abort", () => {
      for (const timer of this.#leaving.values()) timer.cancel();
    });
  }

  /** The peers of the transport. */
  get peers(): readonly Peer[] {
    return this.#linked;
  }

  /** The URLs of the peers, and all others that the settings or a node named for a member. */
  get urls(): readonly string[] {
    return [...this.#peers, ...this.#urls.values()].map(({ url }) => url);
  }

  /** Sets the members that have shown a newer configuration than the log has. */
  setAdmitted(members: readonly Member[]): void {
    this.#admitted = members;
    this.#choosePeers();
  }

  /** Adds members that another node named. */
  addMembers(members: readonly Member[]): void {
    this.#knownMembers = members;
    for (const member of members) this.#noteUrl(member);
    this.#choosePeers();
  }

  /** Adds the URL at which a member answered. */
  addUrl(member: Member): void {
    this.#noteUrl(member);
    this.#choosePeers();
  }

  /** Follows the log; to be called when the members or the leader changed. */
  update(): void {
    const { id, leaderId, members } = this.#options.replica;
    const isLogged = (node: NodeId) => members.some((member) => member.id === node);
    // The log is up to date enough if it names this node and the leader that sends it.
    if (leaderId !== null && isLogged(leaderId) && isLogged(id)) this.#knownMembers = [];
    this.#choosePeers();
  }

  #noteUrl(member: Member): void {
    const key = `${member.id} ${member.url}`;
    this.#urls.delete(key);
    this.#urls.set(key, member);
    const [oldest = key] = this.#urls.keys();
    if (this.#urls.size > URLS_MAX) this.#urls.delete(oldest);
  }

  #choosePeers(): void {
    const { id, peers } = this.#options.replica;
    const wanted = peers.map((peer) => this.#withDirectory(peer));
    for (const other of [...this.#admitted, ...this.#knownMembers]) {
      if (other.id !== id && !wanted.some((peer) => peer.id === other.id)) wanted.push(other);
    }
    for (const { id: peer } of wanted) {
      this.#leaving.get(peer)?.cancel();
      this.#leaving.delete(peer);
    }
    const removed = this.#peers.filter((peer) => !wanted.some((each) => each.id === peer.id));
    for (const { id: peer } of removed) this.#dropLater(peer);
    this.#peers = [...wanted, ...removed];
    this.#connect();
  }

  /**
   * Gives a peer the directory with which it was admitted, if the log names none. A majority may have
   * accepted an emptied founder whose old directory only this process has met.
   */
  #withDirectory(peer: Member): Member {
    const { incarnation } = this.#admitted.find(({ id }) => id === peer.id) ?? {};
    return incarnation === undefined ? peer : { incarnation, ...peer };
  }

  #connect(): void {
    const { replica: { id, members, leaderId, configuration }, transport, url } = this.#options;
    const self = members.find((member) => member.id === id);
    const isUnaware = self !== undefined && self.url !== url;
    const newestFirst = [...this.#urls.values()].reverse();
    // A removed member may have had the URL of this node, which would connect to itself.
    const peers = this.#peers.filter((peer) =>
      peer.url !== url || [...members, ...this.#admitted].some((member) => member.id === peer.id)
    );
    this.#linked = peers.map((peer): Peer => {
      const others = newestFirst.filter(({ id, url }) => id === peer.id && url !== peer.url);
      const mustBeDialed = leaderId === id &&
        configuration.candidates.some((candidate) => candidate.id === peer.id);
      return { ...peer, isUnaware, mustBeDialed, otherUrls: others.map(({ url }) => url) };
    });
    transport.setPeers(this.#linked);
  }

  /**
   * Closes the connection to a removed member after a moment: a leader that removed itself still has to
   * send the commit of that change.
   */
  #dropLater(peer: NodeId): void {
    if (this.#leaving.has(peer)) return;
    const timer = this.#options.clock.setTimer(LEAVE_MS, () => {
      this.#leaving.delete(peer);
      this.#peers = this.#peers.filter(({ id }) => id !== peer);
      this.#connect();
      this.#options.onDropped(peer);
    });
    this.#leaving.set(peer, timer);
  }
}

const LEAVE_MS = 1_000;

/** More than any cluster has. */
const URLS_MAX = 64;
