// The names in the keys and messages of a queue, which consumers and operators' tools share.
// `layout.ts` explains the keys.

/** The first part of all keys of the queue. */
export const QUEUE_ROOT_KEY_PART = "raftkv:queue";

/** The second part of the signal key, which consumers watch to learn of new messages. */
export const WAKE_CONSUMERS_KEY_PART = "signal";

/** The second part of a queue's key, which gives the state of a message or marks a lease. */
export type QueueKeyCategory = "ready" | "delayed" | "running" | "leases" | "failed";

/** The beginning of the error of a message that a consumer could not decode. */
export const UNREADABLE_ERROR_PREFIX = "Cannot read the message";

/** Formats a time as an ISO 8601 key part, so that keys sort by time. */
export function formatTimeKeyPart(dateMs: number): string {
  return new Date(Math.ceil(dateMs)).toISOString();
}
