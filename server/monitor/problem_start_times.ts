// Records when each current problem of a node began. Every node keeps its own times in memory, so
// they survive a change of leader and any number of events, but not a restart.

import type { ClusterStatusAnswer, TypeOf } from "@raftkv/core/api";
import type { NodeId } from "@raftkv/core/raft";
import type { Clock } from "../host/host.ts";
import type { NodeEvent } from "./node_events.ts";

type Onset = TypeOf<"Onset">;

/** When a problem began, by the wall clock and the monotonic clock. */
interface ProblemStartTime {
  readonly timeMs: number;
  readonly monotonicMs: number;
  /** Whether the node saw the problem begin. If not, it may have begun earlier. */
  readonly isExact: boolean;
}

/**
 * Remembers when each current problem of a node began: a broken peer link, a lost leader, or a
 * shortage of memory or disk space.
 */
export class ProblemStartTimes {
  readonly #clock: Clock;
  readonly #start: ProblemStartTime;
  /**
   * For each peer, when its link broke; null while the link is up. A peer that was never connected
   * has no entry.
   */
  readonly #links = new Map<NodeId, ProblemStartTime | null>();
  #leaderless: ProblemStartTime | null;
  #memory: ProblemStartTime | null = null;
  #shortOfRoom: ProblemStartTime | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#start = this.#leaderless = this.#now({ isExact: false });
  }

  /** Notes that the link to a peer is up. */
  onPeerUp(peer: NodeId): void {
    this.#links.set(peer, null);
  }

  /** Notes that the link to a peer broke, or that another attempt to connect has failed. */
  onPeerDown(peer: NodeId): void {
    if (this.#links.get(peer) === null) this.#links.set(peer, this.#now({ isExact: true }));
  }

  /**
   * Records the start or end of a problem with the leader, memory or disk space, from a node event.
   */
  onEvent({ kind }: NodeEvent): void {
    if (kind === "leader_lost") this.#leaderless = this.#now({ isExact: true });
    else if (kind === "leader_elected") this.#leaderless = null;
    else if (kind === "memory_ok") this.#memory = null;
    else if (kind === "has_room") this.#shortOfRoom = null;
    else if (kind === "short_of_room") this.#shortOfRoom = this.#now({ isExact: false });
    else if (kind === "memory_high" || kind === "memory_full") {
      // Not exact: a node that replays its log or catches up may find a store that has long been
      // full.
      this.#memory = this.#now({ isExact: false });
    }
  }

  /** Returns since when the node has had no link to a peer; null if it has one. */
  ofLink(peer: NodeId): Onset | null {
    const beginning = this.#links.get(peer);
    return beginning === null ? null : this.#onsetOf(beginning ?? this.#start);
  }

  /** When each of the node's current problems with the leader, memory and disk space began. */
  get own(): NonNullable<ClusterStatusAnswer["since"]> {
    return {
      ...this.#leaderless && { leaderless: this.#onsetOf(this.#leaderless) },
      ...this.#memory && { memory: this.#onsetOf(this.#memory) },
      ...this.#shortOfRoom && { shortOfRoom: this.#onsetOf(this.#shortOfRoom) },
    };
  }

  #now({ isExact }: Pick<ProblemStartTime, "isExact">): ProblemStartTime {
    return { timeMs: Math.round(this.#clock.dateMs()), monotonicMs: this.#clock.nowMs(), isExact };
  }

  #onsetOf({ timeMs, monotonicMs, isExact }: ProblemStartTime): Onset {
    return { timeMs, ageMs: Math.round(this.#clock.nowMs() - monotonicMs), isExact };
  }
}
