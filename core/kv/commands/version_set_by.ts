// Finds the entries that raise the version of the state, before they are applied.

import type { StoredEntry } from "../../raft/entry.ts";
import { encodeCommand } from "./command_codec.ts";

/** The bytes of a `set_version` before its last one, which is the version. */
const PREFIX = encodeCommand({ kind: "set_version", version: 0 }).slice(0, -1);

/** Returns the version that an entry of the store sets; 0 if it sets none. */
export function versionSetBy(entry: StoredEntry): number {
  if (entry.kind !== "command" || entry.payload.length !== PREFIX.length + 1) return 0;
  const { payload } = entry;
  return PREFIX.every((byte, at) => payload[at] === byte) ? payload.at(-1)! : 0;
}
