// Searches the states of a small cluster breadth first. It visits every state that a given number
// of events can reach, and checks the rules at each event.

import { RuleBroken } from "./rule_broken.ts";
import { FINGERPRINT_WORDS } from "./fingerprint.ts";
import type { Mark } from "./node_states.ts";
import { formatTrace } from "./format_trace.ts";
import { buildInitialState, type StartName } from "./initial_states.ts";
import {
  type Bounds,
  ClusterModel,
  type ExploredClusterState,
  type StateTransition,
} from "./cluster_model.ts";

/** Options of a search. */
interface ExploreOptions extends Bounds {
  /** The name of the initial state. */
  readonly start: StartName;
  /**
   * The number of events after which the search stops. With Infinity, it runs until no state is
   * new.
   */
  readonly depth: number;
  /** The number of distinct states after which the search stops, even within a depth. */
  readonly states: number;
  /** Called with a report each time the search has visited all states of one more depth. */
  readonly onDepth?: (report: ExploreReport) => void;
}

/** Result of a search. */
export interface ExploreReport {
  /** The number of events up to which the search has visited every state. */
  readonly depth: number;
  /**
   * The number of distinct states visited. States that differ only in the names of the nodes count
   * once.
   */
  readonly states: number;
  /**
   * The number of new states found at the last depth, even if the search stopped within that depth.
   */
  readonly frontier: number;
  /** The number of transitions that the search has followed. */
  readonly steps: number;
  /** The number of distinct states of a single node that the search has seen. */
  readonly nodeStates: number;
  /** The number of distinct Raft messages that the search has seen. */
  readonly messages: number;
  /**
   * The number of times that the search gave the Raft core an input whose outcome was not cached.
   */
  readonly coreSteps: number;
  /**
   * For each coverage mark, the number of states that were first reached by an event with that
   * mark.
   */
  readonly marks: ReadonlyMap<Mark, number>;
  /** Whether the search has visited every state within the bounds. */
  readonly isExhausted: boolean;
  /** The invariant that was violated, and the events that lead there; null if none was. */
  readonly violation: Violation | null;
}

/** A violated invariant, and the events that lead to the violation. */
interface Violation {
  /** The error that names the violated invariant. */
  readonly error: RuleBroken;
  /**
   * The events from the initial state to the violation. {@linkcode Explorer.tell} describes them.
   */
  readonly path: readonly number[];
}

/**
 * Searches the states of a three-node Raft cluster breadth first, and checks invariants at each
 * event.
 */
export class Explorer {
  readonly #world: ClusterModel;
  readonly #start: ExploredClusterState;
  readonly #options: ExploreOptions;
  readonly #visited = new VisitedStateSet();
  /**
   * For each visited state, the number of its predecessor. `#events` has the event that led from
   * there.
   */
  readonly #parents: number[] = [];
  readonly #events: number[] = [];
  readonly #sum = new Uint32Array(FINGERPRINT_WORDS);
  readonly #marks = new Map<Mark, number>();
  #steps = 0;

  /** Builds the initial state. */
  constructor(options: ExploreOptions) {
    this.#options = options;
    this.#world = new ClusterModel(options);
    this.#start = buildInitialState(this.#world, options.start);
  }

  /**
   * Runs the search until it reaches a limit in the options, finds no new state, or finds a
   * violation.
   */
  run(): ExploreReport {
    const { depth, onDepth } = this.#options;
    let layer: SearchFrontier = [{ state: this.#start, number: this.#add(-1, -1) }];
    this.#isNew(this.#world.sumOf(this.#start));
    let reached = 0;
    while (reached < depth && layer.length > 0) {
      const next: SearchFrontier = [];
      const violation = this.#expand(layer, next);
      const isCut = violation !== null || this.#isFull;
      if (!isCut) reached++;
      layer = next;
      const report = this.#report({ depth: reached, frontier: next.length, violation });
      if (isCut) return report;
      onDepth?.(report);
    }
    return this.#report({ depth: reached, frontier: layer.length, violation: null });
  }

  /**
   * Describes a sequence of events, such as {@linkcode Violation.path}, as lines of text for a
   * person.
   */
  tell(path: readonly number[]): string[] {
    return formatTrace(this.#world, this.#start, path);
  }

  get #isFull(): boolean {
    return this.#visited.size >= this.#options.states;
  }

  #expand(layer: SearchFrontier, next: SearchFrontier): Violation | null {
    for (const { number, state } of layer) {
      if (this.#isFull) return null;
      const sum = this.#world.sumOf(state);
      try {
        this.#world.changes(state, (change) => {
          this.#steps++;
          if (!this.#isNewAfter(sum, state, change)) return;
          for (const mark of change.marks) this.#marks.set(mark, (this.#marks.get(mark) ?? 0) + 1);
          next.push({
            state: this.#world.apply(state, change),
            number: this.#add(number, change.event),
          });
        });
      } catch (error) {
        if (!(error instanceof RuleBroken)) throw error;
        return { error, path: [...this.#pathTo(number), error.event] };
      }
    }
    return null;
  }

  #isNewAfter(before: Uint32Array, state: ExploredClusterState, change: StateTransition): boolean {
    this.#sum.set(before);
    this.#world.move(this.#sum, state, change);
    return this.#isNew(this.#sum);
  }

  /**
   * Marks a state as visited, and returns whether it was new. `sum` holds the state's fingerprint
   * under each renaming of the nodes, and the smallest of these identifies the state.
   */
  #isNew(sum: Uint32Array): boolean {
    let high = sum[0] as number;
    let low = sum[1] as number;
    for (let at = 2; at < FINGERPRINT_WORDS; at += 2) {
      const otherHigh = sum[at] as number;
      const otherLow = sum[at + 1] as number;
      if (otherHigh > high || (otherHigh === high && otherLow >= low)) continue;
      high = otherHigh;
      low = otherLow;
    }
    return this.#visited.add(high, low);
  }

  #add(parent: number, event: number): number {
    this.#parents.push(parent);
    return this.#events.push(event) - 1;
  }

  #pathTo(number: number): number[] {
    const path: number[] = [];
    for (let at = number; (this.#parents[at] as number) >= 0; at = this.#parents[at] as number) {
      path.push(this.#events[at] as number);
    }
    return path.reverse();
  }

  #report(
    { depth, frontier, violation }: Pick<ExploreReport, "depth" | "frontier" | "violation">,
  ): ExploreReport {
    return {
      depth,
      states: this.#visited.size,
      frontier,
      steps: this.#steps,
      nodeStates: this.#world.locals.count,
      messages: this.#world.messages.count,
      coreSteps: this.#world.locals.coreSteps,
      marks: this.#marks,
      isExhausted: frontier === 0 && violation === null,
      violation,
    };
  }
}

type SearchFrontier = { readonly state: ExploredClusterState; readonly number: number }[];

/** The states that were reached: a set of 64-bit fingerprints in 8 bytes each. */
class VisitedStateSet {
  #keys = new Uint32Array(2 << 16);
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Adds a fingerprint, and returns whether it was new. */
  add(high: number, low: number): boolean {
    // Zero marks an empty slot, so the fingerprint 0 is stored as 1.
    if (!maybeInsertFingerprint(this.#keys, high, high === 0 && low === 0 ? 1 : low)) return false;
    if (++this.#size * 3 > this.#keys.length) this.#grow();
    return true;
  }

  #grow(): void {
    const larger = new Uint32Array(2 * this.#keys.length);
    for (let at = 0; at < this.#keys.length; at += 2) {
      const high = this.#keys[at] as number;
      const low = this.#keys[at + 1] as number;
      if (high !== 0 || low !== 0) maybeInsertFingerprint(larger, high, low);
    }
    this.#keys = larger;
  }
}

function maybeInsertFingerprint(keys: Uint32Array, high: number, low: number): boolean {
  const mask = keys.length / 2 - 1;
  for (let place = (high ^ Math.imul(low, 2654435761)) & mask;; place = (place + 1) & mask) {
    const at = 2 * place;
    if (keys[at] === 0 && keys[at + 1] === 0) {
      keys[at] = high;
      keys[at + 1] = low;
      return true;
    }
    if (keys[at] === high && keys[at + 1] === low) return false;
  }
}
