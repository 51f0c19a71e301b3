/**
 * Runs a node inside your program, with the interface of the client.
 *
 * ```ts
 * import { RaftKV } from "@raftkv/embed";
 *
 * await using kv = await RaftKV.open();
 * await kv.put("name", "RaftKV");
 * console.log((await kv.get("name"))?.value); // RaftKV
 * ```
 *
 * @module
 */

export * from "./define_state_machine.ts";
export {
  CommandRefused,
  type MachineCallOptions,
  type MachineQueryOptions,
  type ReplicatedStateMachine,
} from "./open_machine.ts";
export * from "./raftkv.ts";
export * from "./deprecated.ts";
