// Finds the queues of a store, and counts their messages. No request reads the messages themselves.

import { databaseOf } from "@raftkv/core/deno-kv";
import type { QueueKeyCategory } from "../names.ts";
import { dueMessageRange, parseTimeMsFromKey, prefixOfQueue } from "./paths.ts";
import type { QueueStore } from "./store.ts";

/** The message counts of one database's queue, as `queueStats` would report them. */
export interface QueueState {
  readonly database: string;
  /** The number of messages that are due and wait for a listener. */
  readonly ready: number;
  /** The number of messages that are not due yet, including those that wait for a retry. */
  readonly delayed: number;
  /** The number of messages that a listener has claimed. */
  readonly running: number;
  /** The number of messages whose last attempt has failed. */
  readonly failed: number;
  /** The time since which the oldest ready message waits, in milliseconds since 1970. */
  readonly readySinceMs: number | null;
  /** The time at which the oldest failed message failed for good, in milliseconds since 1970. */
  readonly failedSinceMs: number | null;
  /** The revision at which the failed messages were counted. */
  readonly revision: number;
}

const DATABASES_PREFIX = "deno/";
/** The number of databases whose queues are read concurrently. */
const CONCURRENT_QUEUE_READS_MAX = 4;

/**
 * Returns the queues that have ever had a message, in the order of their databases.
 *
 * @param options `readable` has the prefixes that the caller may read. Other queues are left out.
 */
export async function listQueues(
  store: QueueStore,
  { readable, dateMs }: { readonly readable: readonly string[]; readonly dateMs: number },
): Promise<QueueState[]> {
  const found = await Promise.all(
    readable.map((prefix) => listDatabasesWithQueueAccess(store, prefix)),
  );
  const databases = [...new Set(found.flat())].sort();
  const states: (QueueState | null)[] = [];
  for (let at = 0; at < databases.length; at += CONCURRENT_QUEUE_READS_MAX) {
    const some = databases.slice(at, at + CONCURRENT_QUEUE_READS_MAX);
    states.push(...await Promise.all(some.map((each) => readQueueState(store, each, { dateMs }))));
  }
  return states.filter((state) => state !== null);
}

/** Returns the databases whose whole queue lies under the prefix `readable`. */
async function listDatabasesWithQueueAccess(
  store: QueueStore,
  readable: string,
): Promise<string[]> {
  const named = databaseOf(readable);
  if (named !== null) return prefixOfQueue(named).startsWith(readable) ? [named] : [];
  const prefix = DATABASES_PREFIX.startsWith(readable) ? DATABASES_PREFIX : readable;
  if (!prefix.startsWith(DATABASES_PREFIX)) return [];
  const databases: string[] = [];
  for (let page = await store.folder({ prefix, limit: 1_000 });;) {
    databases.push(...page.folders.flatMap((folder) => databaseOf(folder.prefix) ?? []));
    if (page.next === null) return databases;
    page = await store.folder({ prefix, limit: 1_000, startAfter: page.next });
  }
}

/**
 * Counts the messages of a database's queue, with `dateMs` as the current time; null if the queue
 * has no keys.
 */
export async function readQueueState(
  store: QueueStore,
  database: string,
  { dateMs }: { readonly dateMs: number },
): Promise<QueueState | null> {
  const { folders, count, revision } = await store.folder({ prefix: prefixOfQueue(database) });
  if (count === 0) return null;
  const countOf = (folder: QueueKeyCategory) =>
    folders.find(({ prefix }) => prefix === prefixOfQueue(database, folder))?.count ?? 0;
  const firstMsOf = async (folder: QueueKeyCategory) => {
    if (countOf(folder) === 0) return null;
    const page = await store.folder({ prefix: prefixOfQueue(database, folder), limit: 1 });
    return parseTimeMsFromKey(page.folders[0]?.prefix ?? "");
  };
  const [readyMs, delayedMs, failedSinceMs] = await Promise.all([
    firstMsOf("ready"),
    firstMsOf("delayed"),
    firstMsOf("failed"),
  ]);
  const dueMs = delayedMs !== null && delayedMs <= dateMs ? delayedMs : null;
  // More messages may have become delayed since the first count.
  const due = dueMs === null
    ? 0
    : Math.min(countOf("delayed"), await store.count(dueMessageRange(database, dateMs)));
  const times = [readyMs, dueMs].filter((timeMs) => timeMs !== null);
  return {
    database,
    ready: countOf("ready") + due,
    delayed: countOf("delayed") - due,
    running: countOf("running"),
    failed: countOf("failed"),
    readySinceMs: times.length === 0 ? null : Math.min(...times),
    failedSinceMs,
    revision,
  };
}
