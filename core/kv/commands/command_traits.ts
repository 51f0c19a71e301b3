// Reads the table of commands.

import type { Permission } from "../auth/authorize.ts";
import type { KvReader } from "../mvcc/range.ts";
import { STATE_VERSIONS } from "../state_version.ts";
import type { Command, LeaderCommand } from "./command.ts";
import type { CommandRow } from "./command_row.ts";
import { COMMANDS } from "./command_table.ts";
import { UNIT_BYTES } from "./write_cost.ts";

const ROWS_BY_TAG: (CommandRow<Command> | undefined)[] = [];
for (const row of Object.values(COMMANDS)) ROWS_BY_TAG[row.tag] = row as CommandRow<Command>;

/** Returns the row of a command's kind. */
export function rowOf({ kind }: Command): CommandRow<Command> {
  return COMMANDS[kind] as CommandRow<Command>;
}

/** Returns the row with a tag, if there is one. */
export function rowWithTag(tag: number): CommandRow<Command> | undefined {
  return ROWS_BY_TAG[tag];
}

/** Returns the version of the state that a command needs before a node may propose it. */
export function requiredStateVersion(command: Command): number {
  const { firstVersion, partsVersion } = rowOf(command);
  return versionToAwait(Math.max(STATE_VERSIONS[firstVersion], partsVersion?.(command) ?? 0));
}

/**
 * Returns the version that the state must have before a command of `version`. No `set_version` begins
 * version 2: its first command does, once the node has seen that the links to all members allow it.
 */
export function versionToAwait(version: number): number {
  return version === STATE_VERSIONS.extended ? STATE_VERSIONS.first : version;
}

/** Whether nodes propose a command by themselves. */
export function isLeaderCommand(command: Command): command is LeaderCommand {
  return rowOf(command).sender === "leader";
}

/** Returns the permissions of a command. A transaction needs those of both branches. */
export function permissionsOf(command: Command): readonly Permission[] {
  return rowOf(command).permissions(command);
}

/**
 * Returns the most memory that a command adds. It is 0 for all that clients need to delete keys: sessions
 * and replies have a budget of their own, and the number of tokens is limited.
 */
export function growthBytesOf(command: Command): number {
  return rowOf(command).growthBytes(command);
}

/**
 * Whether a node accepts a command when its disk is nearly full: the command frees space, or is needed
 * to. Leases can be renewed, since their keys would else be deleted because of a full disk. Sessions can
 * be opened, since clients need them to delete keys, and their number is limited. The same holds for tokens.
 */
export function isAllowedWhenFull(command: Command): boolean {
  return command.kind === "auth" || growthBytesOf(command) === 0;
}

/** Estimates the work of a command whose encoding has `sizeBytes`, in writes of one small key. */
export function writeCostOf(
  store: KvReader,
  command: Command,
  { sizeBytes }: { readonly sizeBytes: number },
): number {
  return rowOf(command).cost(command, { store, copyCost: sizeBytes / UNIT_BYTES });
}
