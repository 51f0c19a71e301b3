// The names in the keys and messages of a queue, which consumers and operators' tools share.
// `layout.ts` explains the keys.

/** The first part of all keys of the queue. */
export const QUEUE = "raftkv:queue";

/** The second part of the key that consumers watch. */
export const SIGNAL_PART = "signal";

/** The second part of the other keys. */
export type Folder = "ready" | "delayed" | "running" | "leases" | "failed";

/** Begins the error of a message that a consumer could not decode. */
export const UNREADABLE = "Cannot read the message";

/** Returns a time as a key part that sorts by it. */
export function timePart(dateMs: number): string {
  return new Date(Math.ceil(dateMs)).toISOString();
}
