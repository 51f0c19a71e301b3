// The events of a watch in etcd's form.

import type { RebuiltEvent } from "@raftkv/core/kv";
import type { WatchFormat } from "../service/watches/range_watch.ts";
import type { RangeWatch } from "../service/watches/revision_feed.ts";
import { type Event, EventType } from "./protocol/messages.ts";
import type { WatchEvent } from "./previous_values.ts";
import { keyValueOf } from "./responses.ts";
import type { EtcdStore } from "./store.ts";

/** Returns the `WatchFormat` that converts the store's events into etcd's `Event` messages. */
export function createEtcdWatchFormat({ machine }: EtcdStore): WatchFormat<WatchEvent[]> {
  // etcd cannot read the records before its compact revision. So events up to that revision have no
  // `prev_kv`, unless the watch has been up to date.
  const hasPast = (revision: number, { isCurrent }: RangeWatch) =>
    isCurrent || revision > machine.etcdCompactRevision;
  return {
    nameOf: (revision, watch) => `etcd ${hasPast(revision, watch)}`,
    isBatched: true,
    *build(events, revision, watch) {
      const hasPrevKv = watch.previous !== "none" && hasPast(revision, watch);
      const built: WatchEvent[] = [];
      for (const event of events) {
        const prevKv = hasPrevKv && event.before !== null ? keyValueOf(event.before) : undefined;
        const change = event.kind === "put"
          ? { key: event.record.key, record: event.record }
          : { key: event.key, record: null };
        const made = eventOf(change, { revision, prevKv });
        built.push(hasPrevKv && event.isBeforeCut ? { ...made, isCut: true } : made);
        yield 1;
      }
      return built;
    },
  };
}

/** Returns the event of a put, or without a record that of a deletion. */
export function eventOf(
  { key, record }: RebuiltEvent,
  { revision, prevKv }: { readonly revision: number; readonly prevKv?: Event["prevKv"] },
): Event {
  return record === null
    ? { type: EventType.DELETE, kv: { key, modRevision: revision }, prevKv }
    : { kv: keyValueOf(record), prevKv };
}

/**
 * Splits events into parts that each fit in etcd's largest message. An event that is too large for
 * that gets a part of its own.
 *
 * @param cutBytes For each event, the size of the previous value that it still lacks.
 */
export function fragmentsOf(
  events: readonly WatchEvent[],
  cutBytes: readonly number[] = [],
): WatchEvent[][] {
  const fragments: WatchEvent[][] = [];
  let bytes = Infinity;
  for (const [at, event] of events.entries()) {
    const eventBytes = keyValueSizeBytes(event.kv) + keyValueSizeBytes(event.prevKv) +
      (cutBytes[at] ?? 0) +
      EVENT_OVERHEAD_BYTES;
    if (bytes + eventBytes >= FRAGMENT_BYTES_MAX) {
      fragments.push([]);
      bytes = 0;
    }
    bytes += eventBytes;
    fragments.at(-1)!.push(event);
  }
  return fragments;
}

function keyValueSizeBytes(record: Event["kv"]): number {
  return (record?.key?.length ?? 0) + (record?.value?.length ?? 0);
}

const EVENT_OVERHEAD_BYTES = 32;
const FRAGMENT_BYTES_MAX = 2_097_152;
