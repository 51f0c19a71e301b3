// Shows the state of a queue.

import type { KvEntry } from "@raftkv/core/kv-connect";
import type { Connection } from "../connection.ts";
import type { KvFailedMessage, KvQueueStats } from "../deno_kv.ts";
import { decodeKeyAndVersionstamp } from "../entry.ts";
import { decodeMessageOrMarkUnreadable, queueEntriesIn } from "./layout.ts";
import { UNREADABLE_ERROR_PREFIX } from "./names.ts";
import type { Queue } from "./queue.ts";

/** Counts the messages at one revision. */
export async function readQueueStats(connection: Connection, queue: Queue): Promise<KvQueueStats> {
  const { due, later } = queue.delayedRanges();
  const waiting = [queue.rangeOf("ready"), due];
  const counted = [...waiting, later, queue.rangeOf("running"), queue.rangeOf("failed")];
  const ranges = await connection.read([
    ...counted.map((range) => ({ ...range, limit: 1, countOnly: true })),
    ...waiting.map((range) => ({ ...range, limit: 1, keysOnly: true })),
  ]);
  const [ready = 0, overdue = 0, delayed = 0, running = 0, failed = 0] = ranges
    .map(({ count }) => count);
  const times = ranges.slice(counted.length).flatMap(queueEntriesIn).map((entry) =>
    queue.timeMsOf(entry)
  );
  const readySince = times.length === 0 ? null : new Date(Math.min(...times));
  return { ready: ready + overdue, delayed, running, failed, readySince };
}

/** Decodes an entry of the failed messages. */
export function failedMessageOf(entry: KvEntry, queue: Queue): KvFailedMessage<unknown> {
  const stored = queueEntriesIn({ values: [entry] })[0]!;
  const { value, attempts = 0, error = UNREADABLE_ERROR_PREFIX } = decodeMessageOrMarkUnreadable(
    stored,
  );
  return {
    ...decodeKeyAndVersionstamp(entry),
    value,
    attempts,
    error,
    failedAt: new Date(queue.timeMsOf(stored)),
  };
}
