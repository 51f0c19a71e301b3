// Shared parts of the tests of memory.

import { KEY_FIRST, type KvStateMachine, type Operation } from "@raftkv/core/kv";

/** Returns the first thousand records. */
export const LIST_ALL: Operation = {
  kind: "range",
  start: KEY_FIRST,
  end: null,
  limit: 1_000,
  descending: false,
  keysOnly: false,
  countOnly: false,
};

/** The counted memory of all parts. */
export function usedBytesOf({ memory }: KvStateMachine): number {
  return Object.values(memory).reduce((sum, bytes) => sum + bytes);
}
