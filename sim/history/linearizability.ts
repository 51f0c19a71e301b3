// I23: A concurrent history is linearizable (Herlihy and Wing 1990). Some order of its operations
// follows real time, and a sequential object would give each of their responses in that order.
//
// The search is that of Wing and Gong (1993), with Lowe's cache (2017). It keeps all calls and
// returns in a list, sorted by time. Depth first, it picks an operation that may come next and
// "lifts" it: it removes the operation from the list. At a dead end, it puts the operation back. A
// "situation" is a set of lifted operations together with the object's state. The search caches
// situations, so that it explores none twice.
//
// `check_history.ts` runs the search once for each key, with the model in `key_model.ts`.
//
// A violation:
// 1. A write of 1 ends, and a write of 2 then begins and ends.
// 2. A read begins after both.
// 3. It returns 1.
//
// Exceptions:
// - An operation of unknown outcome has no return, so it may take effect at any time after its
//   call, or never. The search tries it last, since most such operations explain nothing.
// - The search gives up after `situationsMax` situations. The result is then undecided, and does
//   not count as linearizable.

import { answerOf, endOrderOf, type Operation } from "./operation.ts";

/** A sequential specification against which {@linkcode linearize} checks a history. */
export interface Model<State, Request, Answer> {
  /** The state before the first operation. */
  readonly initial: State;

  /**
   * Returns the states that can result from executing the operation in `state`. The list is empty
   * if the operation cannot have produced its response there. An operation of unknown outcome may
   * have produced any response.
   */
  step(state: State, operation: Operation<Request, Answer>): readonly State[];

  /** Returns a string that identifies the state: different states must have different strings. */
  fingerprint(state: State): string;
}

/** The result of {@linkcode linearize}: linearizable, not linearizable, or undecided. */
type CheckResult<State, Request, Answer> =
  | {
    /** The history is linearizable. */
    readonly kind: "linearizable";
    /** The operations in one order in which every response is correct. */
    readonly order: readonly Operation<Request, Answer>[];
  }
  | {
    /** The history is not linearizable. */
    readonly kind: "refused";
    /** The longest valid order that the search found, and the operations that cannot extend it. */
    readonly counterexample: Counterexample<State, Request, Answer>;
  }
  | {
    /** The search has reached its limit. The history may or may not be linearizable. */
    readonly kind: "gave_up";
    /**
     * The number of search states that the search had cached when it gave up; see `situationsMax`.
     */
    readonly situations: number;
  };

/** The longest valid order that the search found, and the operations that cannot extend it. */
export interface Counterexample<State, Request, Answer> {
  /** The operations in the longest valid order that the search found. */
  readonly order: readonly Operation<Request, Answer>[];
  /** The model's state after the operations in `order`. */
  readonly state: State;
  /** The operations that real time allows to come next. None of them leads to a longer order. */
  readonly candidates: readonly Operation<Request, Answer>[];
  /** The candidate that returned first. It must precede every operation that is not a candidate. */
  readonly due: Operation<Request, Answer>;
}

/** Limits the time and memory of the search for a linearization. */
export interface SearchLimits {
  /**
   * The largest number of situations to cache before the search gives up. A situation is a set of
   * operations that are already ordered, with the model's state after them. Each takes about 100
   * bytes, plus the fingerprint of the state.
   */
  readonly situationsMax: number;
}

/**
 * The default limits of the search for a linearization. They suffice unless many operations
 * overlap, and take a few dozen MiB if the fingerprints of the states are short.
 */
export const DEFAULT_LIMITS: SearchLimits = { situationsMax: 300_000 };

/**
 * Guesses the position of an operation in the linearization. The search tries lower positions
 * first.
 */
type PlaceOf = (operation: Operation<unknown, unknown>) => number;

/** The options of {@linkcode linearize}. */
interface SearchOptions extends SearchLimits {
  /**
   * A hint for choosing among operations that got a response: the search tries the lowest number
   * first. The hint affects only how long the search takes. Default: the order of the calls.
   */
  readonly likelyPlaceOf?: PlaceOf;
}

/** Searches for a linearization of the history. It ignores operations that certainly failed. */
export function linearize<State, Request, Answer>(
  history: readonly Operation<Request, Answer>[],
  model: Model<State, Request, Answer>,
  { situationsMax, likelyPlaceOf = invocationSequenceNumberOf }: SearchOptions = DEFAULT_LIMITS,
): CheckResult<State, Request, Answer> {
  const operations = history
    .filter(({ outcome }) => outcome.kind !== "failed")
    .sort((a, b) => a.invoked.order - b.invoked.order);
  return new LinearizationSearch(operations, { model, likelyPlaceOf }).run(situationsMax);
}

function invocationSequenceNumberOf({ invoked }: Operation<unknown, unknown>): number {
  return invoked.order;
}

/**
 * One level of the depth-first search: the operation just added to the order, and the next choices.
 */
interface SearchFrame<State> {
  readonly state: State;
  /**
   * The position in `#operations` of the operation just added to the order; -1 in the first frame.
   */
  readonly operation: number;
  /** The highest position in `#operations` among the operations in the order so far. */
  readonly highest: number;
  readonly choices: readonly { readonly operation: number; readonly state: State }[];
  next: number;
}

class LinearizationSearch<State, Request, Answer> {
  readonly #operations: readonly Operation<Request, Answer>[];
  readonly #model: Model<State, Request, Answer>;
  readonly #calls: CallList;
  readonly #seen = new Set<string>();
  readonly #frames: SearchFrame<State>[] = [];
  /** The number of operations that got a response and are not in the order yet. */
  #left: number;
  #fewestLeft = Infinity;
  #counterexample: Counterexample<State, Request, Answer> | null = null;
  readonly #likelyPlaces: readonly number[];

  constructor(
    operations: readonly Operation<Request, Answer>[],
    { model, likelyPlaceOf }: {
      readonly model: Model<State, Request, Answer>;
      readonly likelyPlaceOf: PlaceOf;
    },
  ) {
    this.#operations = operations;
    this.#likelyPlaces = operations.map(likelyPlaceOf);
    this.#model = model;
    this.#calls = new CallList(operations);
    this.#left = operations.filter((operation) => this.#isAnswered(operation)).length;
  }

  run(situationsMax: number): CheckResult<State, Request, Answer> {
    this.#enter({ state: this.#model.initial, operation: -1, highest: -1 });
    while (this.#left > 0) {
      const frame = this.#frames.at(-1);
      if (frame === undefined) {
        return { kind: "refused", counterexample: this.#counterexample! };
      }
      const choice = frame.choices[frame.next++];
      if (choice === undefined) this.#leave();
      else if (!this.#maybeTake(frame, choice)) continue;
      if (this.#seen.size > situationsMax) {
        return { kind: "gave_up", situations: this.#seen.size };
      }
    }
    return { kind: "linearizable", order: this.#order() };
  }

  /**
   * Adds an operation to the order, unless the search has already seen the resulting set of
   * operations with the same state. Returns whether it added the operation.
   */
  #maybeTake(
    frame: SearchFrame<State>,
    { operation, state }: { readonly operation: number; readonly state: State },
  ): boolean {
    const highest = Math.max(frame.highest, operation);
    this.#calls.lift(operation);
    const situation = `${this.#calls.holesBefore(highest)}|${this.#model.fingerprint(state)}`;
    if (this.#seen.has(situation)) {
      this.#calls.unlift(operation);
      return false;
    }
    this.#seen.add(situation);
    if (this.#isAnswered(this.#operations[operation]!)) this.#left--;
    this.#enter({ state, operation, highest });
    return true;
  }

  #enter(at: Pick<SearchFrame<State>, "state" | "operation" | "highest">): void {
    const { pending, due } = this.#calls.pending();
    const choices = this.#choicesOf(at.state, pending);
    this.#frames.push({ ...at, choices, next: 0 });
    if (this.#left === 0 || this.#left >= this.#fewestLeft || due === -1) return;
    this.#fewestLeft = this.#left;
    this.#counterexample = {
      order: this.#order(),
      state: at.state,
      candidates: pending.map((place) => this.#operations[place]!),
      due: this.#operations[due]!,
    };
  }

  #leave(): void {
    const { operation } = this.#frames.pop()!;
    if (operation === -1) return;
    this.#calls.unlift(operation);
    if (this.#isAnswered(this.#operations[operation]!)) this.#left++;
  }

  #choicesOf(state: State, pending: readonly number[]): SearchFrame<State>["choices"] {
    const answered: { operation: number; state: State }[] = [];
    const unknown: { operation: number; state: State }[] = [];
    for (const operation of pending) {
      const candidate = this.#operations[operation]!;
      const isAnswered = this.#isAnswered(candidate);
      for (const next of this.#model.step(state, candidate)) {
        if (isAnswered) answered.push({ operation, state: next });
        // If an operation of unknown outcome changes nothing here, leaving it out is just as good.
        else if (this.#differ(state, next)) unknown.push({ operation, state: next });
      }
    }
    const places = this.#likelyPlaces;
    answered.sort((a, b) => places[a.operation]! - places[b.operation]!);
    return unknown.length === 0 ? answered : [...answered, ...unknown];
  }

  #differ(a: State, b: State): boolean {
    return this.#model.fingerprint(a) !== this.#model.fingerprint(b);
  }

  #isAnswered(operation: Operation<Request, Answer>): boolean {
    return answerOf(operation) !== null;
  }

  #order(): Operation<Request, Answer>[] {
    return this.#frames.slice(1).map(({ operation }) => this.#operations[operation]!);
  }
}

/**
 * A doubly linked list of calls and returns, sorted by time. The search removes (lifts) an
 * operation's call and return, and puts them back when it backtracks.
 */
class CallList {
  readonly #count: number;
  /**
   * The successor of each node. Node `i` is the call of operation `i`, node `count + i` is its
   * return, and node `2 * count` is the sentinel that closes the ring.
   */
  readonly #next: Int32Array;
  readonly #previous: Int32Array;
  readonly #hasReturn: readonly boolean[];

  constructor(operations: readonly Operation<unknown, unknown>[]) {
    const count = operations.length;
    this.#count = count;
    this.#hasReturn = operations.map((operation) => endOrderOf(operation) !== Infinity);
    this.#next = new Int32Array(2 * count + 1);
    this.#previous = new Int32Array(2 * count + 1);
    const nodes = operations.flatMap((operation, place) => {
      const call = { node: place, order: operation.invoked.order };
      const end = { node: count + place, order: endOrderOf(operation) };
      return this.#hasReturn[place] ? [call, end] : [call];
    });
    nodes.sort((a, b) => a.order - b.order);
    let last = 2 * count;
    for (const { node } of nodes) {
      this.#link(last, node);
      last = node;
    }
    this.#link(last, 2 * count);
  }

  lift(operation: number): void {
    this.#unlink(operation);
    if (this.#hasReturn[operation]) this.#unlink(this.#count + operation);
  }

  /** Undoes the last `lift` that was not undone. */
  unlift(operation: number): void {
    if (this.#hasReturn[operation]) this.#relink(this.#count + operation);
    this.#relink(operation);
  }

  /**
   * Returns the operations that may come next: those called before the first return in the list.
   * `due` is the operation of that return, or -1 if no return is left.
   */
  pending(): { readonly pending: readonly number[]; readonly due: number } {
    const pending: number[] = [];
    const anchor = 2 * this.#count;
    for (let node = this.#next[anchor]!; node !== anchor; node = this.#next[node]!) {
      if (node >= this.#count) return { pending, due: node - this.#count };
      pending.push(node);
    }
    return { pending, due: -1 };
  }

  /**
   * Returns a string that identifies the set of operations that `lift` has removed from the list.
   * It consists of `highest`, the highest removed operation, and the lower ones that are still in
   * the list.
   */
  holesBefore(highest: number): string {
    let holes = `${highest}`;
    const anchor = 2 * this.#count;
    for (let node = this.#next[anchor]!; node !== anchor; node = this.#next[node]!) {
      if (node >= this.#count) continue;
      if (node > highest) break;
      holes += `,${node}`;
    }
    return holes;
  }

  #link(a: number, b: number): void {
    this.#next[a] = b;
    this.#previous[b] = a;
  }

  #unlink(node: number): void {
    this.#link(this.#previous[node]!, this.#next[node]!);
  }

  #relink(node: number): void {
    const [before, after] = [this.#previous[node]!, this.#next[node]!];
    this.#next[before] = node;
    this.#previous[after] = node;
  }
}
