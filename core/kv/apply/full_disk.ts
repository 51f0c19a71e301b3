/**
 * The commands that a node accepts when its disk is nearly full.
 *
 * @module
 */

import type { Command } from "../commands/command.ts";
import { growthBytesOf } from "../commands/command_traits.ts";

/**
 * Whether a command frees space, or is needed to. Leases can be renewed, since their keys would else be
 * deleted because of a full disk. Sessions can be opened, since clients need them to delete keys, and
 * their number is limited. The same holds for tokens.
 */
export function isAllowedWhenFull(command: Command): boolean {
  return command.kind === "auth" || growthBytesOf(command) === 0;
}
