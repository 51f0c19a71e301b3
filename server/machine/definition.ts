// The functions with which a program defines a state machine of its own.
//
// If a program defines both `snapshot` and `restore`, the node does not compare the restored state
// with the original, and can still read earlier snapshots in the default format. If it defines only
// one of them, JSON takes the place of the other, and the restored state must equal the original.

/** The position, time and version of a command. They are the same on every node. */
export interface ApplyContext {
  /** The log index of the command, which is greater for each later one. */
  readonly index: number;
  /**
   * The date of the leader's system when it received the command, in milliseconds since 1970. It may
   * be earlier than that of the command before, if the leader has changed or its clock was corrected.
   */
  readonly timeMs: number;
  /** The version under which the command was proposed. No later command has a lower one. */
  readonly version: number;
}

/** What `apply` returns for a command: the new state and the result. */
export interface Applied<State, Result> {
  /** The new state. */
  readonly state: State;
  /** The result for the caller of `propose`. */
  readonly result: Result;
}

/**
 * The functions of a state machine. Commands and results are JSON. All functions must be pure:
 * without clock, random numbers or I/O, because every node must compute the same state.
 */
export interface StateMachineDefinition<State, Command, Result, Query, Answer> {
  /**
   * The versions that `apply` implements, in order and without a gap; `[1]` if not given. A cluster
   * uses the newest one that all its members declare.
   */
  readonly versions?: readonly number[];
  /** Returns the state before the first command. */
  readonly initial: () => State;
  /**
   * Applies a command, and returns the new state. If it throws, the caller gets the message, and
   * the node keeps the old state, including any changes that `apply` has made to it in place.
   */
  readonly apply: (
    state: State,
    command: Command,
    context: ApplyContext,
  ) => Applied<State, Result>;
  /**
   * Converts the state into bytes. Without it and `restore`, the state may hold the values of JSON,
   * `undefined`, `bigint`, `Map`, `Set`, `Date` and `Uint8Array`.
   */
  readonly snapshot?: (state: State) => Uint8Array;
  /** Converts the bytes of `snapshot` back into the state. */
  readonly restore?: (bytes: Uint8Array) => State;
  /** Reads from a state. */
  readonly query: (state: State, query: Query) => Answer;
}

/** The result of a command, or the reason why it was refused. */
export type MachineResult<Result> =
  | { readonly kind: "applied"; readonly result: Result }
  | {
    readonly kind: "refused";
    readonly message: string;
    /**
     * Set if the cluster switched to a later version of the machine before the command was
     * committed, so that `apply` was never called for it.
     */
    readonly isSuperseded?: true;
    /**
     * Set if `apply` returned no state, or a result that is not JSON, and may have changed the old
     * state in place.
     */
    readonly mayHaveChanged?: true;
    /** Set if `apply` returned no state, or a promise. The machine keeps its previous state object. */
    readonly lacksState?: true;
  };
