// Finds the entries that raise the version of the state, before they are applied.

import type { StoredEntry } from "../../raft/entry.ts";
import { encodeCommand } from "./command_codec.ts";

/** The encoding of a `set_version` command without its last byte, which is the version. */
const SET_VERSION_PAYLOAD_PREFIX = encodeCommand({ kind: "set_version", version: 0 }).slice(0, -1);

/**
 * Returns the version of the state that a log entry sets if it is a `set_version` command, and
 * otherwise 0.
 */
export function versionSetBy(entry: StoredEntry): number {
  if (entry.kind !== "command" || entry.payload.length !== SET_VERSION_PAYLOAD_PREFIX.length + 1) {
    return 0;
  }
  const { payload } = entry;
  return SET_VERSION_PAYLOAD_PREFIX.every((byte, at) => payload[at] === byte) ? payload.at(-1)! : 0;
}
