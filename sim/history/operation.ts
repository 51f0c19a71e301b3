// The building blocks of a history, which is a list of operations. An operation is one request of
// one client, from the moment it was sent to the moment its response came, if one came.
//
// `recorder.ts` creates operations, and the checks in this folder read them. The types are generic,
// and `kv_operation.ts` specializes them for the key-value store.

/** A moment in a history. */
export interface Moment {
  /** The position among all moments of the history. A smaller number means an earlier moment. */
  readonly order: number;
  /** The time in milliseconds. It is only for display, and no check depends on it. */
  readonly timeMs: number;
}

/** The outcome of a request, as far as its client knows. */
export type Outcome<Answer> =
  | {
    /** The client received a response. The request took effect between its start and its end. */
    readonly kind: "answered";
    /** The response. */
    readonly answer: Answer;
  }
  /** The request certainly had no effect, and never will have one. */
  | { readonly kind: "failed" }
  /** The request may take effect once, at any time after it was sent, or never. */
  | { readonly kind: "unknown" };

/** One request of one client. */
export interface Operation<Request, Answer> {
  /** The id of the operation, which is unique in its history. */
  readonly id: number;
  /** The name of the client. */
  readonly client: string;
  /** The request. */
  readonly request: Request;
  /** The moment at which the client sent the request. */
  readonly invoked: Moment;
  /** The moment at which the client learned the outcome or gave up; null if it is still waiting. */
  readonly ended: Moment | null;
  /** The outcome. */
  readonly outcome: Outcome<Answer>;
}

/** The answer, or null if there is none. */
export function answerOf<Answer>({ outcome }: Operation<unknown, Answer>): Answer | null {
  return outcome.kind === "answered" ? outcome.answer : null;
}

/**
 * Returns the `order` of the moment at which an operation's response arrived, which is the latest
 * moment at which it can have taken effect. Returns Infinity if it got no response.
 */
export function endOrderOf({ outcome, ended }: Operation<unknown, unknown>): number {
  return outcome.kind === "answered" && ended !== null ? ended.order : Infinity;
}

/** Whether `first` was answered before `second` began. */
export function precedes(
  first: Operation<unknown, unknown>,
  second: Operation<unknown, unknown>,
): boolean {
  return endOrderOf(first) < second.invoked.order;
}
