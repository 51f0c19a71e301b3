// The building blocks of a history, which is a list of operations. An operation is one request of
// one client, from the moment it was sent to the moment its response came, if one came.
//
// `recorder.ts` creates operations, and the checks in this folder read them. The types are generic,
// and `kv_operation.ts` specializes them for the key-value store.

/** A point in a history, such as the start or the end of a request. */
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
    /** The response that the client received. */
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
  /** The request that the client sent. */
  readonly request: Request;
  /** The moment at which the client sent the request. */
  readonly invoked: Moment;
  /** The moment at which the client learned the outcome or gave up; null if it is still waiting. */
  readonly ended: Moment | null;
  /** Whether the request got a response, certainly failed, or has an unknown outcome. */
  readonly outcome: Outcome<Answer>;
}

/** Returns the response to an operation, or null if it got none. */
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

/** Whether `first` got its response before `second` began. */
export function precedes(
  first: Operation<unknown, unknown>,
  second: Operation<unknown, unknown>,
): boolean {
  return endOrderOf(first) < second.invoked.order;
}
