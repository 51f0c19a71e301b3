/**
 * Earlier names of what this package exports. Programs that use them keep working.
 *
 * @module
 */
export {
  /** @deprecated Renamed to {@linkcode ReplicatedStateMachine}. */
  type ReplicatedStateMachine as MachineGroup,
} from "./open_machine.ts";
