// Chooses the peers that a node is connected to, and hands them to the transport.

import type { Peer, Transport } from "@raftkv/core";
import type { Member, NodeId } from "@raftkv/core/raft";
import type { Replica } from "@raftkv/core/replica";
import type { Clock } from "../host/host.ts";
import { CurrentAndLingeringPeers } from "./lingering_peers.ts";
import { AlternativeMemberUrls } from "./member_urls.ts";

interface PeerSelectorOptions {
  readonly clock: Clock;
  readonly replica: Pick<
    Replica<unknown>,
    "configuration" | "id" | "leaderId" | "members" | "peers"
  >;
  readonly transport: Transport;
  /** The URL under which others reach the node. */
  readonly url: string;
  /** The members in `--cluster`. The list may be out of date, so only its URLs are used. */
  readonly listed: readonly Member[];
  /** The members as another node has reported them, possibly including this node. */
  readonly knownMembers: readonly Member[];
  /** Ends all timers when it is aborted. */
  readonly signal: AbortSignal;
  /** Called when the node has closed a connection for good; the transport does not report that. */
  readonly onDropped: (peer: NodeId) => void;
}

/**
 * Connects the node to the members in its log. A node whose log is behind may know only former
 * members: until it has caught up, it also connects to members that other nodes have reported, and
 * to peers that have shown a newer configuration, since the leader or the only possible one may be
 * among them.
 *
 * A node that has moved dials all peers itself until the log has its new URL, since they may know
 * only the old one.
 *
 * A leader links with a learner that is to become a voter only by dialing its URL. A process to
 * which that URL does not lead, such as a clone, gets no log entries, so it never catches up, and
 * replaces no member.
 */
export class PeerSelector {
  readonly #options: PeerSelectorOptions;
  readonly #urls = new AlternativeMemberUrls();
  readonly #peers: CurrentAndLingeringPeers;
  /** The members that another node named, until the log has caught up. */
  #knownMembers: readonly Member[];
  /** The members that have shown a newer configuration than the log has. */
  #admitted: readonly Member[] = [];
  /** The peers that were last passed to `Transport.setPeers`. */
  #linked: readonly Peer[] = [];

  /** Connects to no peer before the first call of {@linkcode PeerSelector.update}. */
  constructor(options: PeerSelectorOptions) {
    const { clock, listed, knownMembers, signal } = options;
    this.#options = options;
    this.#knownMembers = knownMembers;
    for (const member of [...listed, ...knownMembers]) this.#urls.add(member);
    this.#peers = new CurrentAndLingeringPeers(clock, (peer) => {
      this.#connect();
      options.onDropped(peer);
    });
    signal.addEventListener("abort", () => this.#peers.close());
  }

  /** The peers that the transport currently connects to. */
  get peers(): readonly Peer[] {
    return this.#linked;
  }

  /** The URLs of the peers, and all others that the settings or a node named for a member. */
  get urls(): readonly string[] {
    return [...this.#peers.all.map(({ url }) => url), ...this.#urls.all];
  }

  /** Sets the members that have shown a newer configuration than the log has. */
  setAdmitted(members: readonly Member[]): void {
    this.#admitted = members;
    this.#choosePeers();
  }

  /**
   * Takes the members that another node has reported, and connects to them until the log has caught
   * up.
   */
  addMembers(members: readonly Member[]): void {
    this.#knownMembers = members;
    for (const member of members) this.#urls.add(member);
    this.#choosePeers();
  }

  /** Adds the URL at which a member responded. */
  addUrl(member: Member): void {
    this.#urls.add(member);
    this.#choosePeers();
  }

  /** Chooses the peers again. Call it when the members or the leader have changed. */
  update(): void {
    const { id, leaderId, members } = this.#options.replica;
    const isLogged = (node: NodeId) => members.some((member) => member.id === node);
    // The log is up to date enough if it names this node and the leader that sends it.
    if (leaderId !== null && isLogged(leaderId) && isLogged(id)) this.#knownMembers = [];
    this.#choosePeers();
  }

  #choosePeers(): void {
    const { id, peers } = this.#options.replica;
    const wanted = peers.map((peer) => this.#withIncarnation(peer));
    for (const other of [...this.#admitted, ...this.#knownMembers]) {
      if (other.id !== id && !wanted.some((peer) => peer.id === other.id)) wanted.push(other);
    }
    this.#peers.setWanted(wanted);
    this.#connect();
  }

  /**
   * Adds the incarnation that a peer showed in peer discovery, if the log records none for it. A
   * majority may have accepted an initial member that lost its directory, and whose old incarnation
   * only this process has seen.
   */
  #withIncarnation(peer: Member): Member {
    const { incarnation } = this.#admitted.find(({ id }) => id === peer.id) ?? {};
    return incarnation === undefined ? peer : { incarnation, ...peer };
  }

  #connect(): void {
    const { replica: { id, members, leaderId, configuration }, transport, url } = this.#options;
    const self = members.find((member) => member.id === id);
    const isUnaware = self !== undefined && self.url !== url;
    // A removed member may have had the URL of this node, which would connect to itself.
    const peers = this.#peers.all.filter((peer) =>
      peer.url !== url || [...members, ...this.#admitted].some((member) => member.id === peer.id)
    );
    this.#linked = peers.map((peer): Peer => {
      const mustBeDialed = leaderId === id &&
        configuration.candidates.some((candidate) => candidate.id === peer.id);
      return { ...peer, isUnaware, mustBeDialed, otherUrls: this.#urls.othersOf(peer) };
    });
    transport.setPeers(this.#linked);
  }
}
