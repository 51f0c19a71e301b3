// Starts a node that replicates a state machine of the program that runs it.

import { isCustomMachineEntry } from "@raftkv/core/internal";
import type { StateMachine } from "@raftkv/core/replica";
import type { NodeConfig } from "../config/config.ts";
import type { Host } from "../host/host.ts";
import { systemHost } from "../host/system_host.ts";
import type { MachineResult } from "../machine/definition.ts";
import { type AnyProgramMachine, ProgramMachine } from "../machine/program_machine.ts";
import { createMachineApi, MachineService } from "./machine_service.ts";
import type { ReplicatedMachine } from "./node_options.ts";
import { ProgramService } from "./program_service.ts";
import type { RunningNode } from "./running_node.ts";
import {
  type HostedStartOptions,
  startNodeWithMachine,
  type StartOptions,
  type StoreNode,
} from "./start_node.ts";

/** The longest time that a call may take. */
export interface MachineLimit {
  /** Milliseconds from the call to its end. */
  readonly timeoutMs: number;
}

/** A node that replicates a state machine. */
export interface MachineNode<Result> {
  /** The running node, for its id, URL and HTTP API, and to close it. */
  readonly node: RunningNode;

  /**
   * Proposes a command, on whichever node leads, and resolves to its result.
   *
   * @throws {ApiError} if the command is too large, or has no result in time; `outcome` says whether it
   *   was applied
   */
  propose(payload: Uint8Array, limit: MachineLimit): Promise<Result>;

  /**
   * Resolves when the local state machine reflects every command that completed before this call,
   * so that reading it is linearizable.
   *
   * @throws {ApiError} if that takes longer than the limit
   */
  readable(limit: MachineLimit): Promise<void>;

  /**
   * Checks that the local state machine may be read as a stale state: it may be old, but is no
   * older than it was when the node last stopped cleanly. After a crash, it may lack about the last
   * second of the previous run.
   *
   * @throws {ApiError} if the node has not caught up since its start, or lost its state to corruption
   */
  requireState(): void;

  /**
   * Resolves when {@linkcode MachineNode.requireState} no longer throws.
   *
   * @throws {ApiError} if that takes too long, or the node lost its state to corruption
   */
  awaitState(limit: MachineLimit): Promise<void>;
}

/**
 * Starts a node that replicates a custom state machine, which must still be in its initial state.
 *
 * @throws as {@linkcode startNode}
 */
export async function startMachine<Result>(
  machine: StateMachine<Result>,
  config: NodeConfig,
  options: StartOptions = {},
): Promise<MachineNode<Result>> {
  return await startMachineOnHost(machine, config, { ...options, host: systemHost });
}

/**
 * Like `startMachine`, but with a given host, such as that of a simulator.
 *
 * @throws as {@linkcode startNode}
 * @throws {MachineVersionError} if the data has a version of the machine that the program does not declare
 */
export async function startMachineOnHost<Result>(
  machine: StateMachine<Result>,
  config: NodeConfig,
  options: HostedStartOptions & { readonly host: Host },
): Promise<MachineNode<Result> & { readonly node: StoreNode }> {
  const replicated: ReplicatedMachine<Result, MachineService<Result>> =
    machine instanceof ProgramMachine
      ? prepareReplicatedMachine(machine) as ReplicatedMachine<
        unknown,
        MachineService<unknown>
      > as typeof replicated
      : { machine, createApi: (given) => createMachineApi(new MachineService(given), given) };
  const node = await startNodeWithMachine(replicated, config, options);
  const { service } = node;
  return {
    node,
    // The log keeps the array, and the caller may reuse its own.
    propose: async (payload, limit) => await service.propose(new Uint8Array(payload), limit),
    readable: async ({ timeoutMs }) => void await service.readable({ timeoutMs }),
    requireState: () => service.requireState(),
    awaitState: (limit) => service.awaitState(limit),
  };
}

function prepareReplicatedMachine(
  machine: AnyProgramMachine,
): ReplicatedMachine<MachineResult<unknown>, MachineService<MachineResult<unknown>>> {
  return {
    machine,
    isForeign: (command) => command.payload.length > 0 && !isCustomMachineEntry(command),
    checkLog: (entries) => machine.checkVersionsOf(entries),
    createApi: (given) => createMachineApi(new ProgramService({ ...given, machine }), given),
  };
}
