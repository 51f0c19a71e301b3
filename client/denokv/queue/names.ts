// The names in the keys and messages of a queue, which consumers and operators' tools share.
// `queue.ts` explains the keys.

import { isDatabaseName } from "@raftkv/core/api";

/** The first part of all keys of a database's queues. */
export const QUEUE_ROOT_KEY_PART = "raftkv:queue";

/** The second part of the keys of named queues. The third is the name. */
export const NAMED_QUEUES_KEY_PART = "named";

/** The beginning of the name of a schedule's queue. No other queue can have a colon in its name. */
export const SCHEDULE_QUEUE_PREFIX = "cron:";

/** Whether a text is the name of a queue, which may be that of a schedule. */
export function isQueueName(name: string): boolean {
  return isDatabaseName(
    name.startsWith(SCHEDULE_QUEUE_PREFIX) ? name.slice(SCHEDULE_QUEUE_PREFIX.length) : name,
  );
}

/** Returns the first parts of all keys of a queue. The default queue has no name. */
export function rootPartsOf(name: string | undefined): readonly string[] {
  return name === undefined
    ? [QUEUE_ROOT_KEY_PART]
    : [QUEUE_ROOT_KEY_PART, NAMED_QUEUES_KEY_PART, name];
}

/** The last part of the signal key, which consumers watch to learn of new messages. */
export const WAKE_CONSUMERS_KEY_PART = "signal";

/** The part of a key after its queue's root, which gives the state of a message or marks a lease. */
export type QueueKeyCategory = "ready" | "delayed" | "running" | "leases" | "failed";

/** The beginning of the error of a message that a consumer could not decode. */
export const UNREADABLE_ERROR_PREFIX = "Cannot read the message";

/** Formats a time as an ISO 8601 key part, so that keys sort by time. */
export function formatTimeKeyPart(dateMs: number): string {
  return new Date(Math.ceil(dateMs)).toISOString();
}
