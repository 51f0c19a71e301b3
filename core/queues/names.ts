// The keys of a queue. Those of the default queue are below `["raftkv:queue"]`, and those of a named
// one below `["raftkv:queue", "named", NAME]`. Each message is at exactly one place, and moves to the
// next in one atomic write.
//
// ```text
// "ready",   time, serial, versionstamp   a message that waits for a consumer since that time
// "delayed", time, serial, versionstamp   a message that is due at that time
// "running", lease, index                 a message that a consumer has claimed
// "leases",  lease                        the length of that claim; written again to renew it
// "failed",  time, serial, versionstamp   a message without attempts left, until it expires
// "signal"                                written with each waiting message; consumers watch it
// "paused"                                while it exists, no message is claimed; they watch it too
//
// "delayed+ids", time, id                 a message with an id, due at that time
// "running+ids", lease, time, id          one that a consumer has claimed
// "leases+ids",  lease                    the length of that claim
// "ids", id                               where that message is: an `IdRecord`
// "ids", id, "next"                       its replacement, until the running message has ended
//
// "schedule"                              in the queue of a schedule: its `ScheduleRecord`
// "lastRun"                               its `LastRun`
// "trigger"                               asks for one more run
// ```
//
// A message without a delay is ready whatever the clock of a consumer says. Serial and versionstamp
// make keys unique, and keep the order of one database handle's messages with the same time.
//
// Messages with an id have their own folders, since each has a record that must move with it. Each
// such folder directly follows its counterpart, so that one range covers both.

import { isDatabaseName } from "../api/database_name.ts";

/** The first part of all keys of a database's queues. */
export const QUEUE_ROOT_KEY_PART = "raftkv:queue";

/** The second part of the keys of named queues. The third is the name. */
export const NAMED_QUEUES_KEY_PART = "named";

/** The beginning of the name of a schedule's queue. No other queue can have a colon in its name. */
export const SCHEDULE_QUEUE_PREFIX = "cron:";

/** The part of a key after its queue's root, if further parts follow. */
export type QueueFolder =
  | "ready"
  | "failed"
  | "ids"
  | `${"delayed" | "running" | "leases"}${"" | "+ids"}`;

/** The last part of a key that a queue has at most once. */
export type QueueMarker = "signal" | "paused" | "schedule" | "lastRun" | "trigger";

/** The state of a message id. It is written with every move of its message. */
export interface IdRecord {
  /** The time in the key of the waiting message, or that of the replacement of a running one. */
  readonly time?: string;
  /**
   * Present while a consumer has a message with this id, and `last` once that is replaced or cancelled.
   * `last` is the shorter word, so a full store admits a cancellation.
   */
  readonly run?: "current" | "last";
}

/** The beginning of the error of a message that a consumer could not decode. */
export const UNREADABLE_ERROR_PREFIX = "Cannot read the message";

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

/** Formats a time as an ISO 8601 key part, so that keys sort by time. */
export function formatTimeKeyPart(dateMs: number): string {
  return new Date(Math.ceil(dateMs)).toISOString();
}

/** The place of a key of the store in a queue. */
interface PlaceInQueue {
  /** The name of the database. */
  readonly database: string;
  /** The part after the queue's root, such as `ready` or `signal`. */
  readonly folder: string;
  /** The key up to and including that part. */
  readonly prefix: string;
}

const PLACE_PATTERN = /^deno\/([^/]+)\/'raftkv:queue'\/(?:'named'\/'[^']*'\/)?'([^']*)'/;

/** Returns the place of a key of the store; null unless it belongs to a queue. */
export function placeInQueueOf(key: string): PlaceInQueue | null {
  const [prefix, database = "", folder = ""] = PLACE_PATTERN.exec(key) ?? [];
  return prefix === undefined ? null : { database, folder, prefix };
}

/** Where a waiting message goes to be due at once. Both have the parts that follow the queue's root. */
interface Promotion {
  /** The new key of the message. */
  readonly key: readonly string[];
  /** The key and the new value of the record of its id, if it has one. */
  readonly id: { readonly key: readonly string[]; readonly record: IdRecord } | null;
}

/** Returns the promotion of a delayed or failed message, from the parts that follow its queue's root. */
export function promotionOf([folder, , ...rest]: readonly string[], dateMs: number): Promotion {
  const time = formatTimeKeyPart(dateMs);
  return folder === "delayed+ids"
    ? { key: [folder, time, ...rest], id: { key: ["ids", ...rest], record: { time } } }
    : { key: ["ready", time, ...rest], id: null };
}
