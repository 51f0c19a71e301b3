// The latest events of a node that any client may see. Errors and requests are only in its log.

import type { EventJson } from "@raftkv/core/api";
import type { NodeEvent } from "./node_events.ts";

const EVENTS_MAX = 100;

/** Keeps the latest events in memory. */
export class RecentEvents {
  readonly #events: EventJson[] = [];

  /** The events, oldest first. */
  get all(): readonly EventJson[] {
    return this.#events;
  }

  /** Adds an event with its time by the wall clock, if it is of a kind that clients are shown. */
  add(event: NodeEvent, timeMs: number): void {
    switch (event.kind) {
      case "started":
      case "votes":
      case "damaged":
      case "repaired":
      case "short_of_room":
      case "has_room":
      case "memory_ok":
      case "memory_high":
      case "memory_full":
        return this.#push({ kind: event.kind, timeMs });
      case "leader_elected":
      case "leader_lost":
      case "peer_up":
        return this.#push({ ...event, timeMs });
      case "peer_down": {
        // Every attempt to reconnect may fail again, so repeats are not recorded.
        const last = this.#events[this.#lastIndexOf(event.peer)];
        const isNew = last?.kind !== "peer_down" || (last.isTentative && !event.isTentative);
        if (isNew) this.#push({ ...event, timeMs });
        return;
      }
      case "peer_unreachable":
        return this.#confirmFailure({ ...event, kind: "peer_down", timeMs });
    }
  }

  #confirmFailure(failure: EventJson & { readonly kind: "peer_down" }): void {
    const index = this.#lastIndexOf(failure.peer);
    const last = this.#events[index];
    if (last?.kind !== "peer_down") return this.#push(failure);
    const { isTentative: _, ...confirmed } = last;
    this.#events[index] = confirmed;
  }

  #lastIndexOf(peer: string): number {
    return this.#events.findLastIndex((each) => "peer" in each && each.peer === peer);
  }

  #push(event: EventJson): void {
    if (this.#events.push(event) > EVENTS_MAX) this.#events.shift();
  }
}
