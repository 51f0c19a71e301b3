/**
 * Custom state machines, which nodes replicate in place of the key-value store.
 *
 * @module
 */

import { concatBytes } from "@raftkv/core/bytes";
import { type Entry, invariant } from "@raftkv/core";
import { ByteReader, ByteWriter, DecodeError, UnknownFormatError } from "@raftkv/core/codec";
import type { StateMachine, StateRestorer } from "@raftkv/core/replica";

/** The position and time of a command. They are the same on every node. */
export interface ApplyContext {
  /** The log index of the command, which is greater for each later one. */
  readonly index: number;
  /** The wall-clock time at which the leader received the command, in milliseconds since 1970. */
  readonly timeMs: number;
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
  /** The state before the first command. */
  readonly initial: () => State;
  /**
   * Applies a command. It returns a new state and must not change the old one, of which a snapshot
   * may be in progress. If it throws, the state stays, and the caller gets the message.
   */
  readonly apply: (
    state: State,
    command: Command,
    context: ApplyContext,
  ) => Applied<State, Result>;
  /** Converts the state into bytes; into its JSON if not given. */
  readonly snapshot?: (state: State) => Uint8Array;
  /** Converts the bytes of `snapshot` back into the state. */
  readonly restore?: (bytes: Uint8Array) => State;
  /** Reads from a state. */
  readonly query: (state: State, query: Query) => Answer;
}

/** A state machine, made by {@linkcode defineStateMachine}. */
export interface DefinedStateMachine<State, Command, Result, Query, Answer> {
  /** Converts a command into the bytes of its log entry. */
  encode(command: Command): Uint8Array;
  /** Creates an instance with the initial state, for a node or for the simulator. */
  create(): RunningMachine<State, Result, Query, Answer>;
}

/** The result of a command, or the reason why it had no effect. */
export type MachineResult<Result> =
  | { readonly kind: "applied"; readonly result: Result }
  | { readonly kind: "refused"; readonly message: string };

/** The instance of a state machine on one node. */
export interface RunningMachine<State, Result, Query, Answer>
  extends StateMachine<MachineResult<Result>> {
  /** The current state. */
  readonly state: State;
  /** Reads from the current state. */
  query(query: Query): Answer;
}

/**
 * Creates a state machine from its functions.
 *
 * ```ts
 * import { defineStateMachine, RaftKV } from "@raftkv/embed";
 *
 * const counter = defineStateMachine({
 *   initial: () => 0,
 *   apply: (count: number, step: number) => ({ state: count + step, result: count + step }),
 *   query: (count: number) => count,
 * });
 * await using node = await RaftKV.openMachine(counter);
 * const count = await node.propose(5); // 5
 * ```
 */
export function defineStateMachine<State, Command, Result, Query = void, Answer = State>(
  definition: StateMachineDefinition<State, Command, Result, Query, Answer>,
): DefinedStateMachine<State, Command, Result, Query, Answer> {
  return {
    encode: (command) => encoder.encode(JSON.stringify(command)),
    create: () => new Machine(definition),
  };
}

class Machine<State, Command, Result, Query, Answer>
  implements RunningMachine<State, Result, Query, Answer> {
  readonly #definition: StateMachineDefinition<State, Command, Result, Query, Answer>;
  #state: State;
  #revision = 0;
  #hash = FNV_BASIS;

  constructor(definition: StateMachineDefinition<State, Command, Result, Query, Answer>) {
    this.#definition = definition;
    this.#state = definition.initial();
  }

  get state(): State {
    return this.#state;
  }

  get revision(): number {
    return this.#revision;
  }

  /** The hash of all commands and their results, by which nodes detect different states. */
  get stateHash(): string {
    return (this.#hash >>> 0).toString(16).padStart(8, "0");
  }

  apply({ kind, index, timeMs, payload }: Entry): MachineResult<Result> {
    invariant(kind === "command", "only commands are applied");
    this.#revision += 1;
    const result = this.#execute(payload, { index, timeMs });
    this.#hash = mixed(mixed(this.#hash, payload), this.encodeResult(result));
    return result;
  }

  query(query: Query): Answer {
    return this.#definition.query(this.#state, query);
  }

  encodeResult(result: MachineResult<Result>): Uint8Array {
    return encoder.encode(JSON.stringify(result));
  }

  decodeResult(bytes: Uint8Array): MachineResult<Result> {
    return parsed(bytes) as MachineResult<Result>;
  }

  snapshot(): Iterable<Uint8Array> {
    const { snapshot = (state: State) => encoder.encode(JSON.stringify(state)) } = this.#definition;
    // The current state, even if the bytes are made later.
    const state = this.#state;
    const head = new ByteWriter();
    head.u64(this.#revision);
    head.u32(this.#hash >>> 0);
    return (function* () {
      yield head.finish();
      yield snapshot(state);
    })();
  }

  restorer(): StateRestorer {
    return collector((bytes) => {
      try {
        ({ state: this.#state, revision: this.#revision, hash: this.#hash } = this.#decode(bytes));
      } catch (error) {
        // Each snapshot of this machine has passed its verifier.
        throw error instanceof DecodeError ? new UnknownFormatError(null) : error;
      }
    });
  }

  verifier(): StateRestorer {
    return collector((bytes) => {
      try {
        this.#decode(bytes);
      } catch (error) {
        throw new DecodeError(`The state machine cannot restore it: ${error}`, 0);
      }
    });
  }

  #execute(payload: Uint8Array, context: ApplyContext): MachineResult<Result> {
    try {
      const command = parsed(payload) as Command;
      const { state, result } = this.#definition.apply(this.#state, command, context);
      const applied = { kind: "applied", result } as const;
      // Throws for a result that JSON cannot express, before it could stop every node.
      this.encodeResult(applied);
      this.#state = state;
      return applied;
    } catch (error) {
      // Every node gets the same error from the same command, and must continue.
      return { kind: "refused", message: error instanceof Error ? error.message : String(error) };
    }
  }

  #decode(bytes: Uint8Array): { state: State; revision: number; hash: number } {
    const { restore = (state: Uint8Array) => parsed(state) as State } = this.#definition;
    const reader = new ByteReader(bytes);
    const revision = reader.u64();
    const hash = reader.u32();
    return { state: restore(reader.raw(reader.remainingBytes)), revision, hash };
  }
}

/** Collects the slices of a snapshot, and passes them on in one piece. */
function collector(onWhole: (bytes: Uint8Array) => void): StateRestorer {
  const slices: Uint8Array[] = [];
  return {
    push: (slice) => void slices.push(slice.slice()),
    finish: () => onWhole(concatBytes(slices.splice(0))),
  };
}

const encoder = new TextEncoder();

function parsed(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(bytes));
  } catch {
    throw new DecodeError("Bytes are not JSON", 0);
  }
}

/** FNV-1a with 32 bits: detects accidental differences, not forgeries. */
const FNV_BASIS = 0x811c_9dc5;

function mixed(hash: number, bytes: Uint8Array): number {
  let mix = hash;
  for (const byte of bytes) mix = Math.imul(mix ^ byte, 0x0100_0193);
  return mix;
}
