// One future of a scenario, with an index of the frames that the reader has seen.

import type { NodeView } from "../record/frame.ts";
import type { Recording } from "../run/run.ts";

/** The start of a period in which a node keeps its role and term. */
export interface Period extends Pick<NodeView, "role" | "term"> {
  readonly fromMs: number;
}

/** A recording as the timeline and the list of events need it. */
export class Branch {
  readonly recording: Recording;
  /** The periods of each node. */
  readonly lanes: Map<string, Period[]> = new Map();
  /** The frames that have notes. */
  readonly notable: number[] = [];
  #lastSeen = -1;

  constructor(recording: Recording) {
    this.recording = recording;
  }

  /** The furthest frame that the reader has seen. Later ones would give away the answers. */
  get lastSeen(): number {
    return this.#lastSeen;
  }

  /** Indexes the frames up to one that exists. */
  reveal(index: number): void {
    while (this.#lastSeen < index) {
      const { atMs, nodes, notes } = this.recording.frames[++this.#lastSeen]!;
      if (notes.length > 0) this.notable.push(this.#lastSeen);
      for (const { id, role, term } of nodes) {
        const lane = this.lanes.get(id) ?? [];
        this.lanes.set(id, lane);
        const last = lane.at(-1);
        if (last?.role !== role || last.term !== term) lane.push({ role, term, fromMs: atMs });
      }
    }
  }

  /** Returns the last frame seen that is not later than a virtual time. */
  indexAt(atMs: number): number {
    const { frames } = this.recording;
    return Math.max(
      0,
      frames.findLastIndex((frame, at) => at <= this.#lastSeen && frame.atMs <= atMs),
    );
  }
}
