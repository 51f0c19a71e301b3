// Starts a node that replicates a state machine of the program that runs it.

import type { StateMachine } from "@raftkv/core/replica";
import type { NodeConfig } from "../config/config.ts";
import type { Host } from "../host/host.ts";
import { systemHost } from "../host/system_host.ts";
import { ProgramMachine } from "../machine/program_machine.ts";
import type { TimeLimit } from "../service/services.ts";
import { replicatedProgram } from "./program_api.ts";
import { type HostedStartOptions, startNodeWithMachine, type StoreNode } from "./start_node.ts";

/** A node that replicates a state machine. */
export interface MachineNode<Result> {
  /** The running node, for its id, URL and HTTP API, and to close it. */
  readonly node: StoreNode;

  /**
   * Proposes a command, on whichever node leads, and resolves to its result.
   *
   * @throws {ApiError} if the command is too large, or has no result in time; `outcome` says whether it
   *   was applied
   */
  propose(payload: Uint8Array, limit: TimeLimit): Promise<Result>;

  /**
   * Resolves when the local state machine reflects every command that completed before this call,
   * so that reading it is linearizable.
   *
   * @throws {ApiError} if that takes longer than the limit
   */
  readable(limit: TimeLimit): Promise<void>;

  /**
   * Resolves when the local state machine may be read as a stale state: it may be old, but is no
   * older than it was when the node last stopped cleanly. After a crash, it may lack about the last
   * second of the previous run.
   *
   * @throws {ApiError} if that takes too long, or the node lost its state to corruption
   */
  awaitState(limit: TimeLimit): Promise<void>;
}

/**
 * Starts a node for a new instance of a machine that `defineStateMachine` has made. It runs on the
 * system's host, unless the options name another, such as that of a simulator.
 *
 * @throws as {@linkcode startNode}
 * @throws {TypeError} if the machine was made in another way
 * @throws {MachineVersionError} if the data has a version of the machine that the program does not declare
 */
export async function startMachine<Result>(
  machine: StateMachine<Result>,
  config: NodeConfig,
  { host = systemHost, ...options }: HostedStartOptions & { readonly host?: Host } = {},
): Promise<MachineNode<Result>> {
  const replicated = replicatedProgram(ProgramMachine.from(machine));
  const node = await startNodeWithMachine(replicated, config, { ...options, host });
  const { service, proposer } = node.api;
  return {
    node,
    // The log keeps the array, and the caller may reuse its own.
    propose: async (payload, limit) =>
      await proposer.propose(new Uint8Array(payload), limit) as Result,
    readable: async ({ timeoutMs }) => void await service.readable({ timeoutMs }),
    awaitState: (limit) => service.awaitState(limit),
  };
}
