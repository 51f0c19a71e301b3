// The functions with which a program defines a state machine of its own.
//
// A node trusts a program that defines both `snapshot` and `restore`, and still reads the default
// snapshots from before. With only one of them, JSON stands in for the other, and the state must
// come back equal.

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

/** The effect of a command. */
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
   * Applies a command, and returns the new state. If it throws, the state stays, and the caller gets
   * the message.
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

/** The result of a command, or the reason why it had no effect. */
export type MachineResult<Result> =
  | { readonly kind: "applied"; readonly result: Result }
  | {
    readonly kind: "refused";
    readonly message: string;
    /** Whether a later version began before the command was committed, so that `apply` never got it. */
    readonly isSuperseded?: true;
    /** Whether `apply` returned a result that is not JSON, and may have changed the old state in place. */
    readonly mayHaveChanged?: true;
  };
