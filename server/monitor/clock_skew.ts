// Tells the operator when the clock of a peer begins or ends to differ from this node's.

import { CLOCK_SKEW_MS_MAX } from "@raftkv/core/api";
import type { NodeId } from "@raftkv/core/raft";
import type { NodeEvent } from "./node_events.ts";

/** Reports each change once. */
export class SkewObserver {
  readonly #onEvent: (event: NodeEvent) => void;
  readonly #skewed = new Set<NodeId>();

  constructor(onEvent: (event: NodeEvent) => void) {
    this.#onEvent = onEvent;
  }

  /** Compares the latest reports with those of the last call. */
  onTurn(reports: ReadonlyMap<NodeId, { readonly skewMs: number }>): void {
    for (const [peer, { skewMs }] of reports) {
      // The gap between the two thresholds keeps a clock near one of them out of the log.
      if (Math.abs(skewMs) < CLOCK_SKEW_MS_MAX / 2) {
        if (this.#skewed.delete(peer)) this.#onEvent({ kind: "clocks_agree", peer });
      } else if (Math.abs(skewMs) > CLOCK_SKEW_MS_MAX && !this.#skewed.has(peer)) {
        this.#skewed.add(peer);
        this.#onEvent({ kind: "clock_skew", peer, skewMs });
      }
    }
  }
}
