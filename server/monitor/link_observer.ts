// Reports the links of a node. Nodes never start at the same instant, nor learn of a new member at the
// same instant, so attempts to connect fail in every healthy cluster. One rule tells those from a fault,
// whatever their reason: a failure is tentative until it has lasted for `GRACE_MS`.

import { type Configuration, type NodeId, quorumValue } from "@raftkv/core/raft";
import type { NodeEvent } from "./node_events.ts";

/** A silent link breaks after at most 3.5 s, so a node that loses its majority says so within ten. */
const GRACE_MS = 5_000;

/** More than the time between two reviews. A longer gap is a pause of the process, and does not count. */
const GAP_MS_MAX = 1_000;

/** Dependencies of the observer. */
export interface LinkObserverOptions {
  readonly replica: {
    readonly id: NodeId;
    readonly leaderId: NodeId | null;
    readonly configuration: Configuration;
  };
  /** Whether the transport keeps a link to a node, or tries to. */
  readonly isPeer: (id: NodeId) => boolean;
  /** Whether that link is open. */
  readonly isUp: (id: NodeId) => boolean;
  readonly onEvent: (event: NodeEvent) => void;
}

/** An attempt to connect that has failed, and that no link has followed. */
interface Failure {
  readonly peer: NodeId;
  readonly reason: string;
  readonly atMs: number;
  /** False for a stranger that has dialled this node. */
  readonly wasPeer: boolean;
}

/** Reports each change of a link, each failure that lasts, and the lack of a majority. */
export class LinkObserver {
  readonly #options: LinkObserverOptions;
  /** The time at which each open link was opened. */
  readonly #links = new Map<NodeId, number>();
  #failures: readonly Failure[] = [];
  /** The time for which the node had run at the last review. The other times here are readings of it. */
  #runMs = 0;
  #reviewedMs: number | null = null;
  /** The last time at which the node had links to a majority, or began to have one again. */
  #majorityMs = 0;
  #lacksMajority = false;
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
    if (this.#links.delete(peer)) this.#options.onEvent({ kind: "peer_down", peer, reason });
    else this.#onFailedAttempt(peer, reason);
  }

  /** Reports that this node has refused an attempt of another, which leaves an open link alone. */
  onRefused(peer: NodeId, reason: string): void {
    const openedMs = this.#links.get(peer);
    // Both ends may have dialled. Long after that, only a second process has a reason to.
    if (openedMs === undefined || !this.#hasLasted(openedMs)) this.#onFailedAttempt(peer, reason);
    else this.#options.onEvent({ kind: "peer_down", peer, reason });
  }

  /** Reports what has lasted. */
  review(nowMs: number): void {
    if (this.#isStopped) return;
    this.#runMs += Math.min(nowMs - (this.#reviewedMs ?? nowMs), GAP_MS_MAX);
    this.#reviewedMs = nowMs;
    // The transport does not report the end of a link to a former member.
    for (const peer of this.#links.keys()) {
      if (!this.#options.isUp(peer)) this.#links.delete(peer);
    }
    this.#reviewFailures();
    this.#reviewMajority();
  }

  /** Ends the reviews, since a node that stops gives up its links. */
  stop(): void {
    this.#isStopped = true;
  }

  #hasLasted(sinceMs: number): boolean {
    return this.#runMs - sinceMs >= GRACE_MS;
  }

  #onFailedAttempt(peer: NodeId, reason: string): void {
    const { isPeer, onEvent } = this.#options;
    if (!this.#links.has(peer)) {
      const failure = { peer, reason, atMs: this.#runMs, wasPeer: isPeer(peer) };
      this.#failures = [...this.#failures, failure];
    }
    onEvent({ kind: "peer_down", peer, reason, isTentative: true });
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
