// Looks up the properties of a command in the table of commands.

import type { Permission } from "../auth/authorize.ts";
import type { KvReader } from "../mvcc/reader.ts";
import { STATE_VERSIONS } from "../state_version.ts";
import type { Command, LeaderCommand } from "./command.ts";
import type { CommandDefinition } from "./command_row.ts";
import { COMMAND_DEFINITIONS } from "./command_table.ts";
import { BYTES_PER_COST_UNIT } from "./write_cost.ts";

const DEFINITIONS_BY_TAG: (CommandDefinition<Command> | undefined)[] = [];
for (const row of Object.values(COMMAND_DEFINITIONS)) {
  DEFINITIONS_BY_TAG[row.tag] = row as CommandDefinition<Command>;
}

/** Returns the row of `COMMAND_DEFINITIONS` for a command's kind. */
export function commandDefinitionOf({ kind }: Command): CommandDefinition<Command> {
  return COMMAND_DEFINITIONS[kind] as CommandDefinition<Command>;
}

/** Returns the row of `COMMAND_DEFINITIONS` for a tag byte from the log, or undefined if the tag is unknown. */
export function commandDefinitionByTag(tag: number): CommandDefinition<Command> | undefined {
  return DEFINITIONS_BY_TAG[tag];
}

/**
 * Returns the version that the state must have reached before a command introduced in `version` is
 * allowed. That is `version` itself, except for version 2, to which no `set_version` raises the
 * state. Its first command does that.
 */
export function prerequisiteVersionOf(version: number): number {
  return version === STATE_VERSIONS.extended ? STATE_VERSIONS.first : version;
}

/**
 * Whether this is a maintenance command, which the leader proposes by itself and no client may
 * send.
 */
export function isLeaderCommand(command: Command): command is LeaderCommand {
  return commandDefinitionOf(command).sender === "leader";
}

/**
 * Returns the permissions that a caller needs for a command. A transaction needs those of both
 * branches.
 */
export function permissionsOf(command: Command): readonly Permission[] {
  return commandDefinitionOf(command).permissions(command);
}

/**
 * Returns an upper bound of the memory that a command adds to the state. It is 0 for every command
 * that a client needs in order to delete keys, so that a full store accepts them. Sessions and
 * cached replies do not count because they have their own budget, nor tokens because their number
 * is limited. Nor does the history that deletions add, since compaction frees it. The values that
 * puts with `ignoreValue` copy depend on the store, so admission adds them.
 */
export function growthBytesOf(command: Command): number {
  return commandDefinitionOf(command).growthBytes(command);
}

/**
 * Whether a node accepts a command when its disk is nearly full. It accepts those that free space,
 * or are needed for that. Leases can be renewed, since otherwise a full disk would make their keys
 * expire. Sessions can be opened and tokens changed, since clients need them to delete keys, and
 * their number is limited.
 */
export function isAllowedOnFullDisk(command: Command): boolean {
  return command.kind === "auth" || growthBytesOf(command) === 0;
}

/**
 * Estimates the work of replicating and applying a command whose encoding has `sizeBytes`. A cost
 * of 1 is the write of one small key.
 */
export function writeCostOf(
  store: KvReader,
  command: Command,
  { sizeBytes }: { readonly sizeBytes: number },
): number {
  return commandDefinitionOf(command).cost(command, {
    store,
    copyCost: sizeBytes / BYTES_PER_COST_UNIT,
  });
}
