// Shows the state of a queue.

import type { KvEntry } from "@raftkv/core/kv-connect";
import type { Connection } from "../connection.ts";
import type { KvFailedMessage, KvQueueStats } from "../deno_kv.ts";
import { decodeKeyAndVersionstamp } from "../entry.ts";
import {
  decodeMessageOrMarkUnreadable,
  queueEntriesIn,
  queueFolderRange,
  splitDelayedRange,
  timeMsOf,
} from "./layout.ts";
import { UNREADABLE_ERROR_PREFIX } from "./names.ts";

/** Counts the messages at one revision. */
export async function readQueueStats(connection: Connection): Promise<KvQueueStats> {
  const { due, later } = splitDelayedRange(connection.dateMs());
  const waiting = [queueFolderRange("ready"), due];
  const counted = [...waiting, later, queueFolderRange("running"), queueFolderRange("failed")];
  const ranges = await connection.read([
    ...counted.map((range) => ({ ...range, limit: 1, countOnly: true })),
    ...waiting.map((range) => ({ ...range, limit: 1, keysOnly: true })),
  ]);
  const [ready = 0, overdue = 0, delayed = 0, running = 0, failed = 0] = ranges
    .map(({ count }) => count);
  const times = ranges.slice(counted.length).flatMap(queueEntriesIn).map(timeMsOf);
  const readySince = times.length === 0 ? null : new Date(Math.min(...times));
  return { ready: ready + overdue, delayed, running, failed, readySince };
}

/** Decodes an entry of the failed messages. */
export function failedMessageOf(entry: KvEntry): KvFailedMessage<unknown> {
  const stored = queueEntriesIn({ values: [entry] })[0]!;
  const { value, attempts = 0, error = UNREADABLE_ERROR_PREFIX } = decodeMessageOrMarkUnreadable(
    stored,
  );
  return {
    ...decodeKeyAndVersionstamp(entry),
    value,
    attempts,
    error,
    failedAt: new Date(timeMsOf(stored)),
  };
}
