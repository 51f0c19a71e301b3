/**
 * The commands that a node accepts when its disk is nearly full.
 *
 * @module
 */

import type { Command } from "../commands/command.ts";
import type { Operation, TxnRequest } from "../commands/operation.ts";

/**
 * Whether a command frees space, or is needed to. Leases can be renewed, since their keys would else be
 * deleted because of a full disk. Sessions can be opened, since clients need them to delete keys, and
 * their number is limited. The same holds for tokens.
 */
export function isAllowedWhenFull(command: Command): boolean {
  switch (command.kind) {
    case "open_session":
    case "auth":
    case "compact":
    case "maintain":
    case "set_version":
    case "set_time":
    case "lease_keep_alive":
    case "lease_revoke":
      return true;
    case "commit":
      return doBranchesFree(command);
    case "atomic_write":
      return command.mutations.every(({ kind }) => kind === "delete" || kind === "delete_prefix");
    case "lease_grant":
      return false;
  }
}

function doBranchesFree({ operations, otherwise = [] }: TxnRequest): boolean {
  return [...operations, ...otherwise].every(doesOperationFree);
}

function doesOperationFree(operation: Operation): boolean {
  switch (operation.kind) {
    case "delete":
    case "delete_range":
    case "get":
    case "range":
      return true;
    case "commit":
      return doBranchesFree(operation);
    case "put":
    case "increment":
      return false;
  }
}
