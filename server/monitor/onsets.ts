// Records when each current problem of a node began. Every node keeps its own times in memory, so
// they survive a change of leader and any number of events, but not a restart.

import type { ClusterStatusAnswer, TypeOf } from "@raftkv/core/api";
import type { NodeId } from "@raftkv/core/raft";
import type { Clock } from "../host/host.ts";
import type { NodeEvent } from "./node_events.ts";

type Onset = TypeOf<"Onset">;

/** The beginning of a trouble, by both clocks. */
interface StartTime {
  readonly timeMs: number;
  readonly monotonicMs: number;
  /** Whether the node saw the trouble begin. */
  readonly isExact: boolean;
}

/** Remembers when links broke, the leader was lost, and memory or disk became scarce. */
export class Onsets {
  readonly #clock: Clock;
  readonly #start: StartTime;
  /** Null while a link is up. A peer that was never connected has no entry. */
  readonly #links = new Map<NodeId, StartTime | null>();
  #leaderless: StartTime | null;
  #memory: StartTime | null = null;
  #shortOfRoom: StartTime | null = null;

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

  /** Notes the beginning or end of another trouble. */
  onEvent({ kind }: NodeEvent): void {
    if (kind === "leader_lost") this.#leaderless = this.#now({ isExact: true });
    else if (kind === "leader_elected") this.#leaderless = null;
    else if (kind === "memory_ok") this.#memory = null;
    else if (kind === "has_room") this.#shortOfRoom = null;
    else if (kind === "short_of_room") this.#shortOfRoom = this.#now({ isExact: false });
    else if (kind === "memory_high" || kind === "memory_full") {
      // A node that replays its log, or catches up, finds a store full that has long been so.
      this.#memory = this.#now({ isExact: false });
    }
  }

  /** Returns since when the node has had no link to a peer; null if it has one. */
  ofLink(peer: NodeId): Onset | null {
    const beginning = this.#links.get(peer);
    return beginning === null ? null : this.#onsetOf(beginning ?? this.#start);
  }

  /** The onsets of the node's other troubles. */
  get own(): NonNullable<ClusterStatusAnswer["since"]> {
    return {
      ...this.#leaderless && { leaderless: this.#onsetOf(this.#leaderless) },
      ...this.#memory && { memory: this.#onsetOf(this.#memory) },
      ...this.#shortOfRoom && { shortOfRoom: this.#onsetOf(this.#shortOfRoom) },
    };
  }

  #now({ isExact }: Pick<StartTime, "isExact">): StartTime {
    return { timeMs: Math.round(this.#clock.dateMs()), monotonicMs: this.#clock.nowMs(), isExact };
  }

  #onsetOf({ timeMs, monotonicMs, isExact }: StartTime): Onset {
    return { timeMs, ageMs: Math.round(this.#clock.nowMs() - monotonicMs), isExact };
  }
}
