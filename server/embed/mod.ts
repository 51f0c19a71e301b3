/**
 * Runs a node inside your program, with the interface of the client.
 *
 * ```ts
 * import { RaftKV } from "@raftkv/embed";
 *
 * await using kv = await RaftKV.open({ directory: ":memory:" });
 * await kv.put("name", "RaftKV");
 * console.log((await kv.get("name"))?.value); // RaftKV
 * ```
 *
 * @module
 */

export { ApiError } from "@raftkv/core/api";
export { deriveCa } from "@raftkv/server/derived-ca";
export {
  type Applied,
  type ApplyContext,
  type DefinedStateMachine,
  defineStateMachine,
  type MachineResult,
  MachineVersionError,
  type RunningMachine,
  type StateMachineDefinition,
} from "./define_state_machine.ts";
export {
  CommandRefused,
  type MachineCallOptions,
  type MachineQueryOptions,
  type ReplicatedStateMachine,
} from "./open_machine.ts";
export type { EmbeddedNodeEvent, OpenOptions } from "./options.ts";
export {
  type EmbeddedDenoKv,
  type EmbeddedDenoKvOptions,
  type EmbeddedKv,
  type Opener,
  RaftKV,
} from "./raftkv.ts";
