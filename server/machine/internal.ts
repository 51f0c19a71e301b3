/**
 * The state machine of a program, for `@raftkv/embed`. These names are outside the promise of
 * compatibility: any release may change them.
 *
 * @module
 */

export { encodeCommand } from "./commands.ts";
export type { Applied, ApplyContext, MachineResult, StateMachineDefinition } from "./definition.ts";
export { ProgramMachine } from "./program_machine.ts";
