// Records a history while it happens. Clients report the start and the end of each request, and the
// recorder numbers these moments in order. The simulator's clients share one recorder, whose
// operations go to `checkHistory` at the end of the run.

import type { Moment, Operation, Outcome } from "./operation.ts";

/** An operation whose end and outcome can still be filled in. */
interface MutableOperation<Request, Answer> {
  readonly id: number;
  readonly client: string;
  readonly request: Request;
  readonly invoked: Moment;
  ended: Moment | null;
  outcome: Outcome<Answer>;
}

/** Records a history: call it for every event, in the order in which they happen. */
export class HistoryRecorder<Request, Answer> {
  readonly #operations: MutableOperation<Request, Answer>[] = [];
  readonly #nowMs: () => number;
  #moments = 0;

  /**
   * Creates an empty history.
   *
   * @param nowMs Returns the time to record with each moment, in milliseconds.
   */
  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** All operations so far. One that has not ended has the outcome `unknown`. */
  get operations(): readonly Operation<Request, Answer>[] {
    return this.#operations;
  }

  /** Records that a client sends a request. Returns the id of the new operation. */
  invoke(client: string, request: Request): number {
    const id = this.#operations.length;
    const outcome = { kind: "unknown" } as const;
    this.#operations.push({ id, client, request, invoked: this.moment(), ended: null, outcome });
    return id;
  }

  /**
   * Records the outcome of an operation. Further calls for the same operation are ignored.
   *
   * @throws {RangeError} if there is no such operation
   */
  end(id: number, outcome: Outcome<Answer>): void {
    const draft = this.#operations[id];
    if (draft === undefined) throw new RangeError(`Cannot end operation ${id}: It never began`);
    if (draft.ended !== null) return;
    draft.ended = this.moment();
    draft.outcome = outcome;
  }

  /**
   * Returns a new moment. Use it to order other events, such as watch messages, among operations.
   */
  moment(): Moment {
    return { order: ++this.#moments, timeMs: this.#nowMs() };
  }
}
