// Keeps a removed member among the peers for a second, since a leader that removed itself still has
// to announce the commit of that change.

import type { Member, NodeId } from "@raftkv/core/raft";
import type { Clock, Timer } from "../host/host.ts";

const LINGER_MS = 1_000;

/**
 * The peers to stay connected to: the current ones, and those that were removed less than
 * `LINGER_MS` ago.
 */
export class CurrentAndLingeringPeers {
  readonly #clock: Clock;
  readonly #onDropped: (peer: NodeId) => void;
  #all: readonly Member[] = [];
  /** The timer that drops each removed peer. */
  readonly #timers = new Map<NodeId, Timer>();

  /** Calls `onDropped` whenever a removed peer has left the list. */
  constructor(clock: Clock, onDropped: (peer: NodeId) => void) {
    this.#clock = clock;
    this.#onDropped = onDropped;
  }

  /** The wanted peers, and then the removed ones. */
  get all(): readonly Member[] {
    return this.#all;
  }

  /** Replaces the wanted peers. A removed peer that is wanted again stays. */
  setWanted(wanted: readonly Member[]): void {
    for (const { id } of wanted) {
      this.#timers.get(id)?.cancel();
      this.#timers.delete(id);
    }
    const removed = this.#all.filter((peer) => !wanted.some(({ id }) => id === peer.id));
    for (const { id } of removed) this.#dropLater(id);
    this.#all = [...wanted, ...removed];
  }

  /** Ends all timers. */
  close(): void {
    for (const timer of this.#timers.values()) timer.cancel();
  }

  #dropLater(peer: NodeId): void {
    if (this.#timers.has(peer)) return;
    const timer = this.#clock.setTimer(LINGER_MS, () => {
      this.#timers.delete(peer);
      this.#all = this.#all.filter(({ id }) => id !== peer);
      this.#onDropped(peer);
    });
    this.#timers.set(peer, timer);
  }
}
