// The metrics of the queues and schedules of Deno KV. Counts come from the store's tree, so a scrape
// visits no message, and `MONITORED_MAX` bounds the rest.

import { readUtf8 } from "@raftkv/core/codec";
import type { Key, KeyRange, KvReader } from "@raftkv/core/kv";
import {
  listQueues,
  MONITORED_MAX,
  type QueueReader,
  type QueueState,
  type StoreKeyRange,
} from "@raftkv/core/queues";
import type { Host } from "../../host/host.ts";
import { formatMetric, type Series } from "../../monitor/prometheus.ts";
import type { ReportSources } from "./sources.ts";

/** A larger value is not a record of a schedule. */
const RECORD_BYTES_MAX = 8_192;

/** Returns the metrics of the queues; none if the node has no key-value store. */
export async function queueMetrics({ service, keys }: ReportSources): Promise<readonly string[]> {
  if (keys === undefined) return [];
  const dateMs = service.guard.dateMs();
  const listing = { readable: [""], dateMs, max: MONITORED_MAX };
  const { queues, isCut } = await listQueues(readerOf(keys, service.host), listing);
  const seriesOf = (valueOf: (queue: QueueState) => number | undefined, labels = {}) =>
    queues.flatMap((queue): Series[] => {
      const value = valueOf(queue);
      return value === undefined ? [] : [[{ queue: queue.path, ...labels }, value]];
    });
  const secondsSince = (timeMs: number | null) => Math.max(0, dateMs - (timeMs ?? dateMs)) / 1_000;
  return [
    formatMetric(
      "raftkv_queue_messages",
      "The messages of a queue, by state.",
      (["ready", "delayed", "running", "failed"] as const).flatMap((state) =>
        seriesOf((queue) => queue[state], { state })
      ),
    ),
    formatMetric(
      "raftkv_queue_oldest_ready_age_seconds",
      "How long the oldest ready message has waited.",
      seriesOf(({ readySinceMs }) => secondsSince(readySinceMs)),
    ),
    formatMetric(
      "raftkv_queue_paused",
      "Whether the queue or schedule is paused.",
      seriesOf(({ isPaused }) => Number(isPaused)),
    ),
    formatMetric(
      "raftkv_schedule_overdue_seconds",
      "How long a due time has waited, once the schedule is overdue.",
      seriesOf(({ schedule }) =>
        schedule === null ? undefined : secondsSince(schedule.isOverdue ? schedule.nextMs : null)
      ),
    ),
    formatMetric(
      "raftkv_queue_metrics_incomplete",
      "Whether the store has more queues or databases than these metrics cover.",
      isCut,
    ),
  ];
}

/** Reads the node's present keys, of which it has none while it installs a snapshot. */
function readerOf(store: KvReader, { scheduler }: Host): QueueReader {
  const count = (range: KeyRange) => store.restoring === null ? store.count(range) : 0;
  return {
    count: (range) => Promise.resolve(count(keyRangeOf(range))),
    valueAt(key) {
      const record = store.restoring === null ? store.get(key as Key) : undefined;
      const isRecord = record?.encoding === "json" && record.value.length <= RECORD_BYTES_MAX;
      return Promise.resolve(isRecord ? JSON.parse(readUtf8(record.value)!) : undefined);
    },
    async folder({ prefix, limit, startAfter }) {
      await scheduler.pause();
      const all = keyRangeOf({ prefix });
      const total = count(all);
      const [folders, items]: [{ prefix: string; count: number }[], { key: string }[]] = [[], []];
      let start = (startAfter ?? all.start) as Key;
      while (total > 0 && folders.length + items.length < limit) {
        const page = store.range({ ...all, start, limit: 1, keysOnly: true, bytesMax: Infinity });
        const key = page.records[0]?.key;
        if (key === undefined) break;
        const folder = key.slice(0, key.indexOf("/", prefix.length) + 1);
        const range = folder === "" ? null : keyRangeOf({ prefix: folder });
        if (range === null) items.push({ key });
        else folders.push({ prefix: folder, count: count(range) });
        start = range?.end ?? `${key}\0` as Key;
      }
      const next = folders.length + items.length < limit ? null : start;
      return { folders, items, next, count: total, revision: store.revision };
    },
  };
}

/** Every prefix here ends with a slash. The names of databases and queues are ASCII. */
function keyRangeOf(range: StoreKeyRange): KeyRange {
  const { start, end } = "prefix" in range
    ? { start: range.prefix, end: `${range.prefix.slice(0, -1)}0` }
    : range;
  return { start: start as Key, end: end as Key };
}
