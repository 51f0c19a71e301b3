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

  /** Adds an event that happened at a time of the wall clock. */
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
        // Every attempt to reconnect may fail again.
        const last = this.#events.findLast((each) => "peer" in each && each.peer === event.peer);
        if (last?.kind !== "peer_down") this.#push({ ...event, timeMs });
      }
    }
  }

  #push(event: EventJson): void {
    if (this.#events.push(event) > EVENTS_MAX) this.#events.shift();
  }
}
