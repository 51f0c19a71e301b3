// Tells the operator when the contents of the members begin or end to differ.

import type { ContentStatus } from "@raftkv/core/replica";
import type { NodeEvent } from "./node_events.ts";

/** Reports each change once. */
export class ContentObserver {
  readonly #onEvent: (event: NodeEvent) => void;
  #reported: string | undefined;

  constructor(onEvent: (event: NodeEvent) => void) {
    this.#onEvent = onEvent;
  }

  /** Compares the difference with that of the last call. */
  onTurn({ difference }: ContentStatus): void {
    const sides = difference?.sides;
    const seen = sides?.join(" ");
    if (seen === this.#reported) return;
    this.#reported = seen;
    this.#onEvent(sides ? { kind: "contents_differ", sides } : { kind: "contents_agree" });
  }
}
