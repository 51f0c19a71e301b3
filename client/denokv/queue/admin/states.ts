// Finds the queues of a store, and counts their messages. No request reads the messages themselves.

import { isDatabaseName } from "@raftkv/core/api";
import { isQueueName, NAMED_QUEUES_KEY_PART, type QueueKeyCategory } from "../names.ts";
import { dueMessageRange, parseTimeMsFromKey, prefixOfQueue } from "./paths.ts";
import type { QueueStore } from "./store.ts";

/** The message counts of one queue, as `queueStats` would report them. */
export interface QueueState {
  /** `DATABASE` for the default queue, and `DATABASE/NAME` for another. */
  readonly path: string;
  readonly database: string;
  /** The queue's name; null for the default queue. */
  readonly name: string | null;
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
/** The number of queues that are read concurrently. */
const CONCURRENT_QUEUE_READS_MAX = 4;

/**
 * Returns the queues that have ever had a message, in the order of their paths.
 *
 * @param options `readable` has the prefixes that the caller may read. Other queues are left out.
 */
export async function listQueues(
  store: QueueStore,
  { readable, dateMs }: { readonly readable: readonly string[]; readonly dateMs: number },
): Promise<QueueState[]> {
  const found = await Promise.all(
    readable.map((prefix) => listReadablePaths(store, prefix)),
  );
  const paths = [...new Set(found.flat())].sort();
  const states: (QueueState | null)[] = [];
  for (let at = 0; at < paths.length; at += CONCURRENT_QUEUE_READS_MAX) {
    const some = paths.slice(at, at + CONCURRENT_QUEUE_READS_MAX);
    states.push(...await Promise.all(some.map((each) => readQueueState(store, each, { dateMs }))));
  }
  return states.filter((state) => state !== null);
}

/** Returns the paths of the queues that may exist, and whose keys all lie under the prefix `readable`. */
async function listReadablePaths(store: QueueStore, readable: string): Promise<string[]> {
  const paths: string[] = [];
  for (const database of await listNames(store, { folder: DATABASES_PREFIX, readable })) {
    if (!isDatabaseName(database)) continue;
    const folder = prefixOfQueue(database, NAMED_QUEUES_KEY_PART);
    const names = (await listNames(store, { folder, readable })).map((quoted) =>
      quoted.slice(1, -1)
    );
    paths.push(database, ...names.filter(isQueueName).map((name) => `${database}/${name}`));
  }
  return paths.filter((path) => prefixOfQueue(path).startsWith(readable));
}

/** Returns the names of the subfolders of a folder that have keys under the prefix `readable`. */
async function listNames(
  store: QueueStore,
  { folder, readable }: { readonly folder: string; readonly readable: string },
): Promise<string[]> {
  const prefix = folder.startsWith(readable) ? folder : readable;
  const nameOf = (key: string) => key.slice(folder.length).split("/")[0]!;
  if (!prefix.startsWith(folder)) return [];
  if (prefix.includes("/", folder.length)) return [nameOf(prefix)];
  const names: string[] = [];
  for (let page = await store.folder({ prefix, limit: 1_000 });;) {
    names.push(...page.folders.map((each) => nameOf(each.prefix)));
    if (page.next === null) return names;
    page = await store.folder({ prefix, limit: 1_000, startAfter: page.next });
  }
}

/** Counts the messages of a queue, with `dateMs` as the current time; null if the queue has no keys. */
export async function readQueueState(
  store: QueueStore,
  path: string,
  { dateMs }: { readonly dateMs: number },
): Promise<QueueState | null> {
  const { folders, count, revision } = await store.folder({ prefix: prefixOfQueue(path) });
  const countOf = (folder: Parameters<typeof prefixOfQueue>[1]) =>
    folders.find(({ prefix }) => prefix === prefixOfQueue(path, folder))?.count ?? 0;
  if (count === countOf(NAMED_QUEUES_KEY_PART)) return null;
  const firstMsOf = async (folder: QueueKeyCategory) => {
    if (countOf(folder) === 0) return null;
    const page = await store.folder({ prefix: prefixOfQueue(path, folder), limit: 1 });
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
    : Math.min(countOf("delayed"), await store.count(dueMessageRange(path, dateMs)));
  const times = [readyMs, dueMs].filter((timeMs) => timeMs !== null);
  const [database = "", name = null] = path.split("/");
  return {
    path,
    database,
    name,
    ready: countOf("ready") + due,
    delayed: countOf("delayed") - due,
    running: countOf("running"),
    failed: countOf("failed"),
    readySinceMs: times.length === 0 ? null : Math.min(...times),
    failedSinceMs,
    revision,
  };
}
