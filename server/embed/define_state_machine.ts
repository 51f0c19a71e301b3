// Custom state machines, which nodes replicate in place of the key-value store.

import { checkArguments, refuseSurplus, syncMethods } from "@raftkv/core/api";
import { checkOptionNames } from "@raftkv/client/direct";
import { encodeMachineEntry, validateDeclaredVersions } from "@raftkv/core/machine";
import type { StateMachine } from "@raftkv/core/replica";
import {
  encodeCommand,
  type MachineResult,
  ProgramMachine,
  type StateMachineDefinition,
} from "@raftkv/server";

export { MachineVersionError } from "@raftkv/core/machine";
export type { Applied, ApplyContext, MachineResult, StateMachineDefinition } from "@raftkv/server";

/** A state machine, made by {@linkcode defineStateMachine}. */
export interface DefinedStateMachine<State, Command, Result, Query, Answer> {
  /**
   * Converts a command into the bytes of its log entry, under version 1 if no other is given.
   *
   * @throws {TypeError} if JSON cannot express the command, or a part such as `NaN`, a `Set` or bytes
   */
  encode(command: Command, options?: { readonly version?: number }): Uint8Array;
  /** Creates an instance with the initial state, for a node or for the simulator. */
  create(): RunningMachine<State, Result, Query, Answer>;
}

/** The instance of a state machine on one node. */
export interface RunningMachine<State, Result, Query, Answer>
  extends StateMachine<MachineResult<Result>> {
  /** The current state. */
  readonly state: State;
  /** The version under which commands are applied. */
  readonly version: number;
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
 * await using node = await RaftKV.openMachine(counter, { directory: ":memory:" });
 * const count = await node.propose(5); // 5
 * ```
 *
 * @throws {RangeError} if `versions` are not positive integers in order and without a gap
 */
export function defineStateMachine<State, Command, Result, Query = void, Answer = State>(
  definition: StateMachineDefinition<State, Command, Result, Query, Answer>,
): DefinedStateMachine<State, Command, Result, Query, Answer> {
  // This throws if the versions are invalid.
  checkArguments(arguments, 1);
  validateDeclaredVersions(definition);
  return refuseSurplus<DefinedStateMachine<State, Command, Result, Query, Answer>>({
    encode(command, options = {}) {
      checkOptionNames(options, { version: true });
      const { version = 1 } = options;
      const json = encodeCommand(command);
      return encodeMachineEntry({ kind: "command", version, json });
    },
    create: () => new ProgramMachine(definition),
  }, { ...syncMethods(0, "create"), ...syncMethods(2, "encode") });
}
