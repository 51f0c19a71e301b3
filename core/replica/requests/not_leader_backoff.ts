// A pause after a peer responded that it is not the leader.

import type { NodeId } from "../../raft/ids.ts";

/**
 * Delays the next request to a peer that is not the leader. Without the delay, requests would circulate
 * between nodes while there is no leader. A request to another leader is not delayed.
 */
export class NotLeaderBackoff {
  #peer: NodeId | null = null;
  #untilMs = -Infinity;

  /** Delays requests to `peer` until `untilMs`. */
  note(peer: NodeId, untilMs: number): void {
    this.#peer = peer;
    this.#untilMs = untilMs;
  }

  /** Whether requests to `peer` must still wait. */
  isDelayed(peer: NodeId, nowMs: number): boolean {
    return peer === this.#peer && nowMs < this.#untilMs;
  }
}
