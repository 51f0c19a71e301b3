// Shows the state of a queue.

import type { KvEntry } from "@raftkv/core/kv-connect";
import { type ScheduleState, scheduleStateOf, UNREADABLE_ERROR_PREFIX } from "@raftkv/core/queues";
import type { Connection } from "../connection.ts";
import type { KvDelayedMessage, KvFailedMessage, KvQueueStats, KvSchedule } from "../deno_kv.ts";
import { decodeKeyAndVersionstamp } from "../entry.ts";
import {
  decodeMessageOrMarkUnreadable,
  queueEntriesIn,
  rangeOfEncodedKey,
  valueOf,
} from "./layout.ts";
import type { Queue } from "./queue.ts";

/** Counts the messages at one revision, and reads the state of the queue beside that. */
export async function readQueueStats(connection: Connection, queue: Queue): Promise<KvQueueStats> {
  await connection.clock.learn();
  const { due, later } = queue.delayedRanges();
  const waiting = [queue.rangeOf("ready"), ...due];
  const counted = [...waiting, ...later, queue.rangeWithIdsOf("running"), queue.rangeOf("failed")];
  const [ranges, markers] = await Promise.all([
    connection.read([
      ...counted.map((range) => ({ ...range, limit: 1, countOnly: true })),
      ...waiting.map((range) => ({ ...range, limit: 1, keysOnly: true })),
    ]),
    connection.read(
      (["paused", "schedule", "lastRun"] as const).map((each) =>
        rangeOfEncodedKey(queue.keyOf(each))
      ),
    ),
  ]);
  const counts = ranges.map(({ count = 0 }) => count);
  const take = (length: number) => counts.splice(0, length).reduce((sum, count) => sum + count);
  const times = ranges.slice(counted.length).flatMap(queueEntriesIn).map((entry) =>
    queue.timeMsOf(entry)
  );
  const [paused, record, lastRun] = markers.map((range) => queueEntriesIn(range)[0]);
  const isPaused = paused !== undefined;
  const schedule = scheduleStateOf({ schedule: valueOf(record), lastRun: valueOf(lastRun) }, {
    dateMs: connection.clock.dateMs(),
    isPaused,
  });
  return {
    ready: take(waiting.length),
    delayed: take(later.length),
    running: take(1),
    failed: take(1),
    readySince: times.length === 0 ? null : new Date(Math.min(...times)),
    ...isPaused && { isPaused },
    ...schedule && { schedule: withDates(schedule) },
  };
}

function withDates({ nextMs, lastRun, ...rest }: ScheduleState): KvSchedule {
  return {
    ...rest,
    nextAt: nextMs === null ? null : new Date(nextMs),
    lastRun: lastRun &&
      { dueAt: new Date(lastRun.dueMs), endedAt: new Date(lastRun.endedMs), error: lastRun.error },
  };
}

/** Decodes an entry of the delayed messages. */
export function delayedMessageOf(entry: KvEntry, queue: Queue): KvDelayedMessage<unknown> {
  const stored = queueEntriesIn({ values: [entry] })[0]!;
  const { value, attempts = 0, error, lastError, repeatMs } = decodeMessageOrMarkUnreadable(stored);
  return {
    ...decodeKeyAndVersionstamp(entry),
    value,
    attempts,
    error: error ?? lastError ?? null,
    dueAt: new Date(queue.timeMsOf(stored)),
    messageId: queue.idOf(stored)?.id ?? null,
    repeatMs: repeatMs ?? null,
  };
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
