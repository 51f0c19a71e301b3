// Reports the state of a node's peer connections. Nodes never start, or learn of a new member, at
// the same instant, so some attempts to connect fail in every healthy cluster, and links close at
// every planned stop. One rule tells those from a fault, whatever their reason: a peer is unreachable
// only once the failure has lasted for `FAULT_REPORT_DELAY_MS`.

import { type Configuration, type Member, type NodeId, quorumValue } from "@raftkv/core/raft";
import type { NodeEvent } from "./node_events.ts";

/**
 * How long a connection failure or a missing majority must last before it is reported as a fault. A
 * silent link is detected after at most 3.5 s, so a node that loses its majority says so within 10
 * s.
 */
const FAULT_REPORT_DELAY_MS = 5_000;

/**
 * The most time that counts between two calls of `review`, which are normally closer together. A
 * longer gap means that the process was paused.
 */
const TIME_COUNTED_PER_CHECK_MS_MAX = 1_000;

interface LinkObserverOptions {
  readonly replica: {
    readonly id: NodeId;
    readonly leaderId: NodeId | null;
    readonly configuration: Configuration;
    readonly awaitedFounders: readonly Member[];
  };
  /** Whether the transport keeps a link to a node, or tries to. */
  readonly isPeer: (id: NodeId) => boolean;
  /** Whether the link to a node is open. */
  readonly isUp: (id: NodeId) => boolean;
  readonly onEvent: (event: NodeEvent) => void;
}

/**
 * A broken link, or a failed connection attempt by this node or by another that it refused, after
 * which no link between the two has opened.
 */
interface ConnectFailure {
  readonly peer: NodeId;
  readonly reason: string;
  readonly atMs: number;
  /**
   * Whether the node was a known peer at the time; false for an unknown node that connected to this
   * one.
   */
  readonly wasPeer: boolean;
}

/**
 * Emits events when a peer link opens or closes, when a connection failure persists, and when the
 * node cannot reach a majority.
 */
export class LinkObserver {
  readonly #options: LinkObserverOptions;
  /** The time at which each open link was opened. */
  readonly #links = new Map<NodeId, number>();
  #failures: readonly ConnectFailure[] = [];
  /**
   * How long the node had been running at the last `review`, without pauses of the process. The
   * times of links, failures and the majority are on this scale.
   */
  #runMs = 0;
  #reviewedMs: number | null = null;
  /** The last time at which the node had links to a majority, or began to have one again. */
  #majorityMs = 0;
  #lacksMajority = false;
  /** The ids of the founders that the last event has named. */
  #reportedFounders = "";
  #isStopped = false;

  constructor(options: LinkObserverOptions) {
    this.#options = options;
  }

  /** Reports a link that has opened. */
  onUp(peer: NodeId): void {
    this.#links.set(peer, this.#runMs);
    this.#failures = this.#failures.filter((failure) => failure.peer !== peer);
    this.#options.onEvent({ kind: "peer_up", peer });
  }

  /** Reports a link that broke, or an attempt of this node that failed. */
  onDown(peer: NodeId, reason: string): void {
    if (!this.#links.delete(peer)) return this.#onFailedAttempt(peer, reason);
    this.#addFailure(peer, reason);
    this.#options.onEvent({ kind: "peer_down", peer, reason });
  }

  /**
   * Reports that this node has refused another node's attempt to connect. An open link to it stays
   * open.
   */
  onRefused(peer: NodeId, reason: string): void {
    const openedMs = this.#links.get(peer);
    // Just after a link has opened, both ends may have dialled at once. Much later, only a second
    // process with the same id would dial, so that is a fault at once.
    if (openedMs === undefined || !this.#hasLasted(openedMs)) this.#onFailedAttempt(peer, reason);
    else this.#options.onEvent({ kind: "peer_unreachable", peer, reason });
  }

  /**
   * Called periodically. Reports connection failures and a missing majority once they have lasted
   * for `FAULT_REPORT_DELAY_MS`, and reports when the majority is back.
   */
  review(nowMs: number): void {
    if (this.#isStopped) return;
    this.#runMs += Math.min(nowMs - (this.#reviewedMs ?? nowMs), TIME_COUNTED_PER_CHECK_MS_MAX);
    this.#reviewedMs = nowMs;
    // The transport does not report the end of a link to a former member.
    for (const peer of this.#links.keys()) {
      if (!this.#options.isUp(peer)) this.#links.delete(peer);
    }
    this.#reviewFailures();
    this.#reviewMajority();
    this.#reviewFounders();
  }

  /** Stops the periodic checks, since a stopping node closes its links on purpose. */
  stop(): void {
    this.#isStopped = true;
  }

  #hasLasted(sinceMs: number): boolean {
    return this.#runMs - sinceMs >= FAULT_REPORT_DELAY_MS;
  }

  #onFailedAttempt(peer: NodeId, reason: string): void {
    if (!this.#links.has(peer)) this.#addFailure(peer, reason);
    this.#options.onEvent({ kind: "peer_down", peer, reason, isTentative: true });
  }

  #addFailure(peer: NodeId, reason: string): void {
    const failure = { peer, reason, atMs: this.#runMs, wasPeer: this.#options.isPeer(peer) };
    this.#failures = [...this.#failures, failure];
  }

  #reviewFailures(): void {
    const { isPeer, onEvent } = this.#options;
    const lasting = this.#failures.filter(({ atMs }) => this.#hasLasted(atMs));
    this.#failures = this.#failures.slice(lasting.length);
    for (const { peer, reason, wasPeer } of lasting) {
      const hasLeft = wasPeer && !isPeer(peer);
      if (!hasLeft) onEvent({ kind: "peer_unreachable", peer, reason });
    }
  }

  #reviewFounders(): void {
    const { replica: { awaitedFounders }, onEvent } = this.#options;
    const ids = awaitedFounders.map(({ id }) => id).join();
    if (ids === "" || ids === this.#reportedFounders || !this.#hasLasted(0)) return;
    this.#reportedFounders = ids;
    const unreachable = awaitedFounders.map(({ id, url }) => ({ id, url }));
    onEvent({ kind: "awaits_founders", unreachable });
  }

  #reviewMajority(): void {
    const { replica: { id, leaderId, configuration }, onEvent } = this.#options;
    const { members, voters, votersOutgoing } = configuration;
    const reaches = (voter: NodeId) => voter === id || this.#links.has(voter);
    // A new member knows no voters until a leader reaches it, and reports that wait by itself.
    const isLinked = voters.length === 0 ||
      quorumValue(configuration, (voter) => reaches(voter) ? 1 : 0) === 1;
    // A follower needs only its leader, which steps down if it has no majority.
    const hasMajority = isLinked || (leaderId !== null && this.#links.has(leaderId));
    if (isLinked || (hasMajority && this.#lacksMajority)) this.#majorityMs = this.#runMs;
    const lacksMajority = !hasMajority && this.#hasLasted(this.#majorityMs);
    if (lacksMajority === this.#lacksMajority) return;
    this.#lacksMajority = lacksMajority;
    const unreachable = members
      .filter(({ id }) => (voters.includes(id) || votersOutgoing.includes(id)) && !reaches(id))
      .map(({ id, url }) => ({ id, url }));
    onEvent(lacksMajority ? { kind: "no_majority", unreachable } : { kind: "has_majority" });
  }
}
