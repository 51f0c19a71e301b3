// Peer discovery: lets members find each other, with or without a leader, even if the log of one is
// too old to list the others.
//
// In a connected majority, the node with the most up-to-date log can win an election if the others
// link with it. So a configuration counts as newer if its log is more up to date, as in a vote
// (§5.4.1). That rule also works for a configuration that was overwritten, and for one whose entry
// is compacted.

import type { Transport } from "@raftkv/core";
import {
  belongToDifferentStores,
  findMemberById,
  mayAdoptMemberList,
  memberListIncludingSelf,
  type NodeMembership,
} from "@raftkv/core/identity";
import {
  indexBefore,
  isUpToDate,
  isVoter,
  type LogIndex,
  type LogPosition,
  type Member,
  type NodeId,
  POSITION_ZERO,
  type RaftTiming,
} from "@raftkv/core/raft";
import type { Replica } from "@raftkv/core/replica";
import {
  type AuthenticatedDiscoveryMessage,
  type DiscoveryMessage,
  type DiscoveryRoundPlanner,
  MESH_LIMITS,
} from "@raftkv/transport";
import { parseNodeId, parseNodeUrl } from "../config/cluster_list.ts";
import type { PeerSelector } from "./peer_connections.ts";

interface PeerDiscoveryOptions {
  readonly clusterId: string;
  /** Identifies the node's data directory; undefined without one. */
  readonly incarnation: string | undefined;
  /** The URL under which others reach the node. */
  readonly url: string;
  readonly replica: Replica<unknown>;
  readonly timing: RaftTiming;
  readonly transport: Pick<Transport, "isUp">;
  readonly connections: PeerSelector;
  /** URLs of nodes that may know the members. */
  readonly urls: readonly string[];
  /** Called with each discovery message, even one from another store. */
  readonly onHeard: (sender: AuthenticatedDiscoveryMessage) => void;
}

/**
 * A peer that this node links with because it has shown a newer configuration than this node's log
 * has.
 */
interface PeerWithNewerConfiguration {
  readonly member: Member;
  /**
   * The log position of the peer's configuration. Once this node's log is as up to date, its own
   * configuration decides again.
   */
  readonly position: LogPosition;
}

/**
 * Chooses whom a node contacts for peer discovery, and acts on the responses. Normally it contacts
 * each peer that it has no link with. Without a leader, it contacts every URL that it knows or has
 * just heard of, so that two members that have both moved find each other through a third.
 */
export class PeerDiscovery implements DiscoveryRoundPlanner {
  readonly pauseMs: number;
  readonly #options: PeerDiscoveryOptions;
  /** The peers that were admitted for their newer configuration, the most recently heard one last. */
  readonly #admitted = new Map<NodeId, PeerWithNewerConfiguration>();
  /**
   * The URLs that other nodes have sent since the last round. They are dialed only while this node
   * is searching for a leader, and are not passed on.
   */
  #heardUrls = new Set<string>();

  constructor(options: PeerDiscoveryOptions) {
    this.#options = options;
    this.pauseMs = discoveryPauseMs(options.timing);
  }

  get discoveryMessage(): DiscoveryMessage {
    const { replica, url } = this.#options;
    return { ...ownConfigurationToAnnounce(replica), url, memberUrls: this.#knownUrls() };
  }

  nextRound(): Iterable<string> {
    const { connections, transport, url } = this.#options;
    this.#dropOutdatedAdmissions();
    const urls = new Set(
      this.#isSearchingForLeader
        ? [...this.#knownUrls(), ...this.#heardUrls]
        : connections.peers.filter(({ id }) => !transport.isUp(id))
          .flatMap(({ url, otherUrls = [] }) => [url, ...otherUrls]),
    );
    this.#heardUrls = new Set();
    urls.delete(url);
    return urls;
  }

  onDiscoveryMessage(sender: AuthenticatedDiscoveryMessage): void {
    const { from: id, incarnation, position, configuration: { members } } = sender;
    if (parseNodeId(id) === null) return;
    this.#options.onHeard(sender);
    const { clusterId, replica } = this.#options;
    const directory = incarnation === null ? {} : { incarnation };
    const peer = { clusterId, self: { id, url: sender.url, ...directory }, members };
    if (
      belongToDifferentStores(memberListIncludingSelf(this.#own), memberListIncludingSelf(peer))
    ) return;
    for (const url of sender.memberUrls) {
      if (this.#heardUrls.size < HEARD_URLS_MAX && isCanonicalNodeUrl(url)) {
        this.#heardUrls.add(url);
      }
    }
    if (isCanonicalNodeUrl(sender.url)) this.#options.connections.addUrl({ id, url: sender.url });
    if (!isLogBehind(replica, position) || !mayAdoptMemberList(peer, this.#own)) return;
    const { url } = findMemberById(peer, id)!;
    const member = { id, url, ...directory };
    this.#admitted.delete(id);
    this.#admitted.set(id, { member, position });
    const [oldest = id] = this.#admitted.keys();
    if (this.#admitted.size > NEWER_CONFIGURATION_PEERS_MAX) this.#admitted.delete(oldest);
    this.#connect();
  }

  get #own(): NodeMembership {
    const { clusterId, incarnation, url, replica } = this.#options;
    const self = { id: replica.id, url, ...incarnation === undefined ? {} : { incarnation } };
    return { clusterId, self, members: replica.members };
  }

  /**
   * Whether the node has no leader, or is a non-voter that its log does not list at its URL. Such a
   * node cannot be sure that it has a leader: a learner does not notice that its leader stepped down.
   */
  get #isSearchingForLeader(): boolean {
    const { replica: { id, leaderId, configuration, members }, url } = this.#options;
    if (leaderId === null) return true;
    return !isVoter(configuration, id) &&
      !members.some((each) => each.id === id && each.url === url);
  }

  #knownUrls(): readonly string[] {
    const { connections, urls } = this.#options;
    return [...new Set([...connections.urls, ...urls])];
  }

  #dropOutdatedAdmissions(): void {
    const { size } = this.#admitted;
    for (const [id, { position }] of this.#admitted) {
      if (!isLogBehind(this.#options.replica, position)) this.#admitted.delete(id);
    }
    if (this.#admitted.size < size) this.#connect();
  }

  #connect(): void {
    this.#options.connections.setAdmitted([...this.#admitted.values()].map(({ member }) => member));
  }
}

/** Returns the pause between two rounds of peer discovery, in milliseconds. */
export function discoveryPauseMs({ electionTimeoutMsMin }: RaftTiming): number {
  return Math.max(electionTimeoutMsMin / 2, MESH_LIMITS.delayMsMax);
}

/**
 * Returns the configuration that the node sends in peer discovery: the latest one that includes the
 * node, with the last entry at which it applies.
 *
 * A voter whose removal is not committed may be the only one that can win an election (M-7), so any
 * node whose removal is not committed sends the previous configuration. Any other node that is not a
 * member sends position zero, for which no peer admits it.
 */
function ownConfigurationToAnnounce(
  replica: Replica<unknown>,
): Pick<DiscoveryMessage, "configuration" | "position"> {
  const { id, configuration, configurationIndex, isConfigurationCommitted, damage } = replica;
  if (findMemberById(configuration, id) !== undefined) {
    return { configuration, position: lastPositionOfKnownConfiguration(replica) };
  }
  if (!isConfigurationCommitted && !damage.isStateLost) {
    const index = indexBefore(configurationIndex);
    const before = replica.configurationAt(index);
    if (findMemberById(before, id) !== undefined) {
      return { configuration: before, position: positionAt(replica, index) };
    }
  }
  return { configuration, position: POSITION_ZERO };
}

/** Whether the log of a node is less up to date than one that ends at `position`. */
function isLogBehind(replica: Replica<unknown>, position: LogPosition): boolean {
  return !isUpToDate(lastPositionOfKnownConfiguration(replica), position);
}

/**
 * Returns the last entry at which the node knows that its configuration applies. An entry or
 * snapshot that was lost to corruption may have held a later configuration.
 */
function lastPositionOfKnownConfiguration(replica: Replica<unknown>): LogPosition {
  const { configurationIndex, damage } = replica;
  if (damage.isStateLost && replica.termAt(configurationIndex) === null) return POSITION_ZERO;
  const lost = damage.lost.find(({ index }) => index > configurationIndex);
  const index = lost === undefined ? replica.status().lastIndex : indexBefore(lost.index);
  return positionAt(replica, index);
}

function positionAt(replica: Replica<unknown>, index: LogIndex): LogPosition {
  const term = replica.termAt(index);
  return term === null ? POSITION_ZERO : { index, term };
}

function isCanonicalNodeUrl(text: string): boolean {
  return parseNodeUrl(text) === text;
}

/** The most peers to admit. No cluster has that many members. */
const NEWER_CONFIGURATION_PEERS_MAX = 64;
const HEARD_URLS_MAX = 128;
