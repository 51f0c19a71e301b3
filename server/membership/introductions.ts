// Lets members find each other although the log of one is behind, with or without a leader.

import type { Transport } from "@raftkv/core";
import {
  isVoter,
  type LogPosition,
  type Member,
  type NodeId,
  type RaftTiming,
} from "@raftkv/core/raft";
import { MESH_LIMITS } from "@raftkv/transport";
import type {
  Introduction,
  IntroductionRounds,
  ProvenIntroduction,
} from "@raftkv/transport/internal";
import { parseNodeId, parseNodeUrl } from "../config/cluster_list.ts";
import {
  type AdmittingNode,
  isBehind,
  isOfOtherStore,
  mayAdmit,
  shownConfigurationOf,
} from "./admission.ts";
import type { PeerConnections } from "./peer_connections.ts";

/** Dependencies of the introductions. */
export interface IntroductionsOptions extends AdmittingNode {
  readonly timing: RaftTiming;
  readonly transport: Pick<Transport, "isUp">;
  readonly connections: PeerConnections;
  /** URLs of nodes that may know the members. */
  readonly urls: readonly string[];
  /** Called with each introduction, also one of another store. */
  readonly onHeard: (sender: ProvenIntroduction) => void;
}

/** A peer that has shown a newer configuration. */
interface AdmittedPeer {
  readonly member: Member;
  /** The position of that configuration. From there on, the node's own log decides. */
  readonly position: LogPosition;
}

/**
 * Introduces a node to each peer that it has no link with. Without a leader, the node introduces
 * itself at every URL that it knows or has just heard of: two members that have both moved find each
 * other through a third.
 */
export class Introductions implements IntroductionRounds {
  readonly pauseMs: number;
  readonly #options: IntroductionsOptions;
  /** The admitted peers, the one heard last at the end. */
  readonly #admitted = new Map<NodeId, AdmittedPeer>();
  /** The URLs that others have named since the last round. The node does not pass them on. */
  #heardUrls = new Set<string>();

  constructor(options: IntroductionsOptions) {
    this.#options = options;
    this.pauseMs = introductionPauseMs(options.timing);
  }

  get introduction(): Introduction {
    const { replica, url } = this.#options;
    return { ...shownConfigurationOf(replica), url, memberUrls: this.#knownUrls() };
  }

  nextRound(): Iterable<string> {
    const { connections, transport, url } = this.#options;
    this.#dropPassed();
    const urls = new Set(
      this.#isSearching
        ? [...this.#knownUrls(), ...this.#heardUrls]
        : connections.peers.filter(({ id }) => !transport.isUp(id))
          .flatMap(({ url, otherUrls = [] }) => [url, ...otherUrls]),
    );
    this.#heardUrls = new Set();
    urls.delete(url);
    return urls;
  }

  onIntroduction(sender: ProvenIntroduction): void {
    const { from: id, incarnation, position } = sender;
    if (parseNodeId(id) === null) return;
    this.#options.onHeard(sender);
    if (isOfOtherStore(this.#options, sender)) return;
    for (const url of sender.memberUrls) {
      if (this.#heardUrls.size < HEARD_URLS_MAX && isNodeUrl(url)) this.#heardUrls.add(url);
    }
    if (isNodeUrl(sender.url)) this.#options.connections.addUrl({ id, url: sender.url });
    if (!mayAdmit(this.#options, sender)) return;
    const { url } = sender.configuration.members.find((member) => member.id === id)!;
    const member = { id, url, ...incarnation === null ? {} : { incarnation } };
    this.#admitted.delete(id);
    this.#admitted.set(id, { member, position });
    const [oldest = id] = this.#admitted.keys();
    if (this.#admitted.size > ADMITTED_MAX) this.#admitted.delete(oldest);
    this.#connect();
  }

  /** Whether the node lacks a leader, or may: a learner does not notice that its leader stepped down. */
  get #isSearching(): boolean {
    const { replica: { id, leaderId, configuration, members }, url } = this.#options;
    if (leaderId === null) return true;
    return !isVoter(configuration, id) &&
      !members.some((each) => each.id === id && each.url === url);
  }

  #knownUrls(): readonly string[] {
    const { connections, urls } = this.#options;
    return [...new Set([...connections.urls, ...urls])];
  }

  #dropPassed(): void {
    const { size } = this.#admitted;
    for (const [id, { position }] of this.#admitted) {
      if (!isBehind(this.#options.replica, position)) this.#admitted.delete(id);
    }
    if (this.#admitted.size < size) this.#connect();
  }

  #connect(): void {
    this.#options.connections.setAdmitted([...this.#admitted.values()].map(({ member }) => member));
  }
}

/** Returns the pause between two rounds of introductions, in milliseconds. */
export function introductionPauseMs({ electionTimeoutMsMin }: RaftTiming): number {
  return Math.max(electionTimeoutMsMin / 2, MESH_LIMITS.delayMsMax);
}

function isNodeUrl(text: string): boolean {
  return parseNodeUrl(text) === text;
}

/** More than any cluster has. */
const ADMITTED_MAX = 64;
const HEARD_URLS_MAX = 128;
