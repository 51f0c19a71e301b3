// Finds the queues of a store, and counts their messages. No request reads the messages themselves.

import { isDatabaseName } from "../api/database_name.ts";
import { isQueueName, NAMED_QUEUES_KEY_PART, type QueueFolder } from "./names.ts";
import {
  DELAYED_FOLDERS,
  isSchedulePath,
  keyInQueue,
  prefixOfQueue,
  splitDelayedFolder,
  timeMsOfKey,
} from "./paths.ts";
import type { QueueReader } from "./reader.ts";
import { type ScheduleState, scheduleStateOf } from "./schedules.ts";

/** The message counts of one queue, as `queueStats` would report them. */
export interface QueueState {
  /** `DATABASE` for the default queue, and `DATABASE/NAME` for another. */
  readonly path: string;
  /** The name of the database. */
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
  /** Whether listeners take no messages. */
  readonly isPaused: boolean;
  /** The schedule whose runs the queue holds; null for any other queue. */
  readonly schedule: ScheduleState | null;
  /** The revision at which the messages were counted. */
  readonly revision: number;
}

/** How many databases a listing looks into, and how many queues it reads. */
interface ListingLimits {
  /** The greatest number of databases. */
  readonly databases: number;
  /** The greatest number of queues. */
  readonly queues: number;
}

/** The limits of the listings that run unattended: those of metrics and health checks. */
export const MONITORED_MAX: ListingLimits = { databases: 1_000, queues: 200 };

const DATABASES_PREFIX = "deno/";
/** The number of queues that are read concurrently. */
const CONCURRENT_QUEUE_READS_MAX = 4;
const CONCURRENT_COUNTS_MAX = 32;
/** More than the folders and keys that a queue has directly below its root. */
const ROOT_CHILDREN_MAX = 32;

/**
 * Returns the queues that have ever had a message, in the order of their paths. `isCut` says whether
 * the limits may have left some out.
 *
 * @param options `readable` has the prefixes that the caller may read. Other queues are left out.
 */
export async function listQueues(
  store: QueueReader,
  { readable, dateMs, max = { databases: Infinity, queues: Infinity } }: {
    readonly readable: readonly string[];
    readonly dateMs: number;
    readonly max?: ListingLimits;
  },
): Promise<{ readonly queues: readonly QueueState[]; readonly isCut: boolean }> {
  const databases = (await listNames(store, DATABASES_PREFIX, { readable, max: max.databases }))
    .filter(isDatabaseName);
  const queues: QueueState[] = [];
  for await (const database of withQueues(store, databases.slice(0, max.databases), { readable })) {
    const folder = prefixOfQueue(database, NAMED_QUEUES_KEY_PART);
    const names = await listNames(store, folder, { readable, max: max.queues - queues.length });
    const paths = names.map((quoted) => quoted.slice(1, -1)).filter(isQueueName)
      .map((name) => `${database}/${name}`);
    const wanted = [database, ...paths].filter((path) =>
      readable.some((prefix) => prefixOfQueue(path).startsWith(prefix))
    );
    for (let at = 0; at < wanted.length; at += CONCURRENT_QUEUE_READS_MAX) {
      const some = wanted.slice(at, at + CONCURRENT_QUEUE_READS_MAX);
      const states = await Promise.all(some.map((path) => readQueueState(store, path, { dateMs })));
      queues.push(...states.filter((state) => state !== null));
    }
    if (queues.length > max.queues) return { queues: queues.slice(0, max.queues), isCut: true };
  }
  return { queues, isCut: databases.length > max.databases };
}

/** Yields the databases, except those that the caller can see have no queue. */
async function* withQueues(
  store: QueueReader,
  databases: readonly string[],
  { readable }: { readonly readable: readonly string[] },
): AsyncGenerator<string> {
  for (let at = 0; at < databases.length; at += CONCURRENT_COUNTS_MAX) {
    const some = databases.slice(at, at + CONCURRENT_COUNTS_MAX);
    const counts = await Promise.all(some.map((database) => {
      const prefix = prefixOfQueue(database);
      return readable.some((each) => prefix.startsWith(each)) ? store.count({ prefix }) : 1;
    }));
    yield* some.filter((_, index) => counts[index]! > 0);
  }
}

/**
 * Returns the sorted names of the subfolders of a folder that have keys under a `readable` prefix.
 * Each prefix is read until it has given more than `max`.
 */
async function listNames(
  store: QueueReader,
  folder: string,
  { readable, max }: { readonly readable: readonly string[]; readonly max: number },
): Promise<string[]> {
  const nameOf = (key: string) => key.slice(folder.length).split("/")[0]!;
  const names = new Set<string>();
  for (const prefix of new Set(readable.map((each) => folder.startsWith(each) ? folder : each))) {
    if (!prefix.startsWith(folder)) continue;
    if (prefix.includes("/", folder.length)) {
      names.add(nameOf(prefix));
      continue;
    }
    for (let left = max + 1, after = {}; left > 0;) {
      const limit = Math.min(left, 1_000);
      const { folders, next } = await store.folder({ prefix, limit, ...after });
      for (const each of folders) names.add(nameOf(each.prefix));
      [left, after] = [next === null ? 0 : left - limit, { startAfter: next }];
    }
  }
  return [...names].sort();
}

/** Reads the state of a queue, with `dateMs` as the current time; null if the queue has no keys. */
export async function readQueueState(
  store: QueueReader,
  path: string,
  { dateMs }: { readonly dateMs: number },
): Promise<QueueState | null> {
  const root = await store.folder({ prefix: prefixOfQueue(path), limit: ROOT_CHILDREN_MAX });
  const countOf = (folder: Parameters<typeof prefixOfQueue>[1]) =>
    root.folders.find(({ prefix }) => prefix === prefixOfQueue(path, folder))?.count ?? 0;
  if (root.count === countOf(NAMED_QUEUES_KEY_PART)) return null;
  const firstMsOf = async (folder: QueueFolder) => {
    if (countOf(folder) === 0) return null;
    const page = await store.folder({ prefix: prefixOfQueue(path, folder), limit: 1 });
    return timeMsOfKey(page.folders[0]?.prefix ?? "");
  };
  const [readyMs, failedSinceMs] = await Promise.all([firstMsOf("ready"), firstMsOf("failed")]);
  const times = readyMs === null ? [] : [readyMs];
  let due = 0;
  for (const folder of DELAYED_FOLDERS) {
    const firstMs = await firstMsOf(folder);
    if (firstMs === null || firstMs > dateMs) continue;
    times.push(firstMs);
    // More messages may have become delayed since the first count.
    due += Math.min(
      countOf(folder),
      await store.count(splitDelayedFolder(path, folder, { dateMs }).due),
    );
  }
  const isPaused = root.items.some(({ key }) => key === keyInQueue(path, "paused"));
  const [schedule, lastRun] = await Promise.all(
    isSchedulePath(path)
      ? ["schedule", "lastRun"].map((marker) => store.valueAt(keyInQueue(path, marker)))
      : [],
  );
  const [database = "", name = null] = path.split("/");
  return {
    path,
    database,
    name,
    ready: countOf("ready") + due,
    delayed: countOf("delayed") + countOf("delayed+ids") - due,
    running: countOf("running") + countOf("running+ids"),
    failed: countOf("failed"),
    readySinceMs: times.length === 0 ? null : Math.min(...times),
    failedSinceMs,
    isPaused,
    schedule: scheduleStateOf({ schedule, lastRun }, { dateMs, isPaused }),
    revision: root.revision,
  };
}
