// One branch of a run's timeline, with an index of the frames that the user has seen. Acting at an
// earlier event starts another branch.

import type { NodeView } from "../record/frame.ts";
import type { Recording } from "../run/run.ts";

/** The start of a period in which a node keeps its role and term. */
interface RolePeriodStart extends Pick<NodeView, "role" | "term"> {
  readonly fromMs: number;
}

/** A recording, indexed for the timeline and the event list. */
export class Branch {
  readonly recording: Recording;
  /** For each node id, the periods in which that node kept one role and term. */
  readonly lanes: Map<string, RolePeriodStart[]> = new Map();
  /** Indexes of the frames seen so far that have notes, which the event list shows. */
  readonly notable: number[] = [];
  #lastSeen = -1;

  constructor(recording: Recording) {
    this.recording = recording;
  }

  /** Index of the furthest frame that the user has seen. Showing later ones would spoil the quiz. */
  get lastSeen(): number {
    return this.#lastSeen;
  }

  /**
   * Marks the frames up to `index` as seen, and adds them to `lanes` and `notable`. They must exist.
   */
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

  /**
   * Returns the index of the last seen frame at or before the virtual time `atMs`, or 0 if there is
   * none.
   */
  indexAt(atMs: number): number {
    const { frames } = this.recording;
    return Math.max(
      0,
      frames.findLastIndex((frame, at) => at <= this.#lastSeen && frame.atMs <= atMs),
    );
  }
}
