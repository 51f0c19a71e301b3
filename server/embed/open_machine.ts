// Opens a node of a custom state machine in this process.

import { errorMessageOf } from "@raftkv/core";
import { type NodeConfig, type RunningNode, startMachine, type StartOptions } from "@raftkv/server";
import { checkOptionNames, type OptionNames } from "@raftkv/client/direct";
import { ApiError, asyncMethods, refuseSurplus } from "@raftkv/core/api";
import type { DefinedStateMachine } from "./define_state_machine.ts";

/** The time limit of a call, and a signal that aborts it. */
export interface MachineCallOptions {
  /** The time limit in milliseconds; if not given, that of the node's options, or else 5,000. */
  readonly timeoutMs?: number;
  /** Aborts the wait; the command may still be applied. */
  readonly signal?: AbortSignal;
}

/** Options of {@linkcode ReplicatedStateMachine.query}. */
export interface MachineQueryOptions extends MachineCallOptions {
  /**
   * With `linearizable` (the default), the query sees every command that completed before it began.
   * `stale` reads this node's own state, which may be old.
   */
  readonly consistency?: "linearizable" | "stale";
}

/**
 * Thrown by `propose` if the state machine's `apply` threw for the command. It is also thrown for a
 * result that is not JSON, if the state is a primitive, which `apply` cannot have changed in place.
 * That happens on every node alike. The command has no effect, unless `apply` had already changed the
 * state in place: such changes are not undone.
 */
export class CommandRefused extends Error {
  /** Always `CommandRefused`. */
  override readonly name = "CommandRefused";
}

/**
 * A replicated state machine, opened by {@linkcode Opener.openMachine}. Closing it closes its node. If
 * the node ends by itself, each call fails with the code `stopping` and the cause.
 */
export interface ReplicatedStateMachine<Command, Result, Query, Answer> extends AsyncDisposable {
  /** The node that runs this state machine. */
  readonly node: RunningNode;

  /**
   * The version of the state machine that this node has applied. Later commands run under this
   * version or a later one.
   */
  readonly version: number;

  /**
   * Replicates a command, applies it on all nodes, and resolves to its result.
   *
   * @throws {CommandRefused} if `apply` threw; the state has not changed, unless `apply` changed
   *   it in place first
   * @throws {TypeError} if an option is unknown, or JSON cannot express a part of the command, such as
   *   `NaN`, a `Set` or bytes (the command is then not proposed); or if `apply` returned no state, or a
   *   result that is not JSON, and may have changed the state in place
   * @throws {ApiError} if there is no result in time; `outcome` says whether it may have been
   *   applied
   */
  propose(command: Command, options?: MachineCallOptions): Promise<Result>;

  /**
   * Reads from the state.
   *
   * @throws {TypeError} if an option is unknown
   * @throws {ApiError} if there is no leader to confirm that the state is current; for a stale
   *   query, if the node has not caught up since its start, or its own state is corrupt
   */
  query(query: Query, options?: MachineQueryOptions): Promise<Answer>;

  /**
   * Stops the node: transfers the leadership if it leads, finishes current requests, and closes its
   * files.
   */
  close(): Promise<void>;
}

const TIMEOUT_MS_DEFAULT = 5_000;
const PROPOSE_OPTIONS: OptionNames<MachineCallOptions> = { timeoutMs: true, signal: true };
const QUERY_OPTIONS: OptionNames<MachineQueryOptions> = {
  consistency: true,
  timeoutMs: true,
  signal: true,
};

/**
 * Starts a node of a custom state machine. `timeoutMs` applies to calls that give no limit of their
 * own.
 */
export async function openMachine<State, Command, Result, Query, Answer>(
  defined: DefinedStateMachine<State, Command, Result, Query, Answer>,
  config: NodeConfig,
  options: StartOptions & { readonly timeoutMs: number | undefined },
): Promise<ReplicatedStateMachine<Command, Result, Query, Answer>> {
  const machine = defined.create();
  const limitOf = ({ timeoutMs = options.timeoutMs ?? TIMEOUT_MS_DEFAULT }) => ({ timeoutMs });
  const running = await startMachine(machine, config, options);
  const { node } = running;
  let end: string | null = null;
  node.finished.catch((error) => end = errorMessageOf(error));
  const run = <T>({ signal }: MachineCallOptions, work: () => Promise<T>) =>
    end === null
      ? awaitUnlessAborted(signal, work)
      : Promise.reject(new ApiError("stopping", `The node has ended: ${end}`, "not_applied"));
  return refuseSurplus<ReplicatedStateMachine<Command, Result, Query, Answer>>({
    node,
    get version() {
      return machine.version;
    },
    propose: async (command, call = {}) => {
      checkOptionNames(call, PROPOSE_OPTIONS);
      const proposed = () => running.propose(defined.encode(command), limitOf(call));
      const outcome = await run(call, proposed);
      if (outcome.kind === "applied") return outcome.result;
      if (outcome.mayHaveChanged !== true) throw new CommandRefused(outcome.message);
      if (outcome.lacksState === true) {
        throw new TypeError(
          `Cannot complete the command: ${outcome.message}, and any changes that it made to the ` +
            "state in place have taken effect. Return { state, result } from apply, without a promise",
        );
      }
      throw new TypeError(
        "The result of apply is not JSON, and its changes to the state in place have taken effect: " +
          outcome.message,
      );
    },
    query: async (query, call = {}) => {
      checkOptionNames(call, QUERY_OPTIONS);
      const { consistency = "linearizable" } = call;
      if (consistency !== "linearizable" && consistency !== "stale") {
        throw new TypeError('The option consistency must be "linearizable" or "stale"');
      }
      const readable = consistency === "stale" ? running.awaitState : running.readable;
      await run(call, () => readable(limitOf(call)));
      return machine.query(query);
    },
    close: () => node.close(),
    [Symbol.asyncDispose]: () => node.close(),
  }, asyncMethods(2, "propose", "query"));
}

/** Waits for work, or until the signal is aborted. */
async function awaitUnlessAborted<T>(
  signal: AbortSignal | undefined,
  work: () => Promise<T>,
): Promise<T> {
  if (signal === undefined) return await work();
  signal.throwIfAborted();
  const { promise: aborted, reject } = Promise.withResolvers<never>();
  const end = () => reject(signal.reason);
  signal.addEventListener("abort", end, { once: true });
  try {
    return await Promise.race([work(), aborted]);
  } finally {
    signal.removeEventListener("abort", end);
  }
}
