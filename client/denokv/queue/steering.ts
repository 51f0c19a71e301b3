// The calls with which a program pauses a queue, runs a schedule, and runs or discards delayed messages.

import { checkOptionNames } from "@raftkv/client/direct";
import { type AtomicWrite, STATUS } from "@raftkv/core/kv-connect";
import {
  DELAYED_FOLDERS,
  formatTimeKeyPart,
  isQueueName,
  promotionOf,
  SCHEDULE_QUEUE_PREFIX,
} from "@raftkv/core/queues";
import type { Connection } from "../connection.ts";
import type { Database } from "../database.ts";
import type { KvDelayedMessage, KvDelayedSelection } from "../deno_kv.ts";
import { encodeKey } from "../key_codec.ts";
import type { Bounds } from "../key_range.ts";
import { ListIterator } from "../list_iterator.ts";
import { invalidRequestError, KV_LIMITS } from "../refusal.ts";
import { checkName } from "./arguments.ts";
import {
  copyMutation,
  keyExistsCheck,
  queueEntriesIn,
  type QueueEntry,
  recordMutation,
  remove,
  setMutation,
  unchangedCheck,
} from "./layout.ts";
import { Outbox, type QueueChange } from "./outbox.ts";
import { EMPTY_VALUE, type Queue } from "./queue.ts";
import { delayedMessageOf } from "./stats.ts";

/** Returns the write that pauses or resumes a queue. */
export function setPaused(queue: Queue, { isPaused }: { readonly isPaused: boolean }): AtomicWrite {
  const key = queue.keyOf("paused");
  return { mutations: [isPaused ? setMutation(key, EMPTY_VALUE) : remove(key)] };
}

/**
 * Asks the copies of a schedule for a run.
 *
 * @throws {TypeError} if there is no such schedule
 */
export async function triggerSchedule(database: Database, name: string): Promise<void> {
  const queue = database.queue(SCHEDULE_QUEUE_PREFIX + checkName(name));
  const checks = [keyExistsCheck(queue.keyOf("schedule"))];
  const mutations = [setMutation(queue.keyOf("trigger"), EMPTY_VALUE), queue.wake];
  const { status } = await database.use((connection) => connection.write({ checks, mutations }));
  if (status !== STATUS.success) throw new TypeError(`No program has started the schedule ${name}`);
}

/** Yields the messages that are not due yet. */
export async function* listDelayed<T>(
  database: Database,
  queue: Queue,
): AsyncGenerator<KvDelayedMessage<T>> {
  await database.use(async ({ clock }) => await clock.learn());
  const time = formatTimeKeyPart(database.connection.clock.dateMs() + 1);
  for (const folder of DELAYED_FOLDERS) {
    yield* new ListIterator(database, {
      selector: { prefix: [...queue.root, folder], start: [...queue.root, folder, time] },
      options: {},
      keysOnly: false,
      itemOf: (entry) => delayedMessageOf(entry, queue) as KvDelayedMessage<T>,
    });
  }
}

/** Runs or discards delayed messages, except those that are written after its start. Returns their number. */
export function changeDelayed(
  database: Database,
  selection: KvDelayedSelection,
  action: "run" | "discard",
): Promise<number> {
  return database.use(async (connection) => {
    const { queue, key } = parseSelection(database, selection);
    await connection.clock.learn();
    // The outbox batches the changes, and reports a failure at once since its signal is aborted.
    const outbox = new Outbox(connection, AbortSignal.abort());
    const ranges = key === undefined
      ? queue.delayedRanges().later
      : [{ start: key, end: `${key}\0` }];
    let changed = 0;
    for await (const entries of readPages(connection, ranges)) {
      const dateMs = connection.clock.dateMs();
      const changes = entries.map((entry) => changeOf(queue, entry, { action, dateMs }));
      const outcomes = await Promise.all(changes.map((change) => outbox.send(change)));
      changed += outcomes.filter((outcome) => outcome === "applied").length;
    }
    return changed;
  });
}

function parseSelection(
  database: Database,
  selection: KvDelayedSelection,
): { readonly queue: Queue; readonly key?: string } {
  if ("key" in Object(selection)) {
    const { key } = selection as Extract<KvDelayedSelection, { key: unknown }>;
    const name = key?.[1] === "named" ? `${key[2]?.toString()}` : undefined;
    const [queue, encoded] = [database.queue(name), encodeKey(key)];
    const isDelayed = DELAYED_FOLDERS.some((folder) => encoded.startsWith(queue.keyOf(folder)));
    if (isDelayed && !("all" in selection)) return { queue, key: encoded };
  } else if (Object(selection).all === true) {
    const { queue } = selection as Extract<KvDelayedSelection, { all: true }>;
    checkOptionNames(selection, { all: true, queue: "selector" });
    return { queue: database.queue(queue === undefined ? queue : checkName(queue, isQueueName)) };
  }
  throw invalidRequestError("delayedSelection");
}

/** Yields the entries that ranges had at the first read, and that are unchanged since. */
async function* readPages(
  connection: Connection,
  ranges: readonly Bounds[],
): AsyncGenerator<readonly QueueEntry[]> {
  let firstAsOf: string | undefined;
  for (let { start, end } of ranges) {
    for (;;) {
      const output = await connection.readWithTime([{ start, end, limit: KV_LIMITS.checks }]);
      const [entries, asOf] = [queueEntriesIn(output.ranges?.[0]), firstAsOf ??= output.asOf];
      yield entries.filter(({ versionstamp }) => versionstamp <= asOf);
      if (entries.length < KV_LIMITS.checks) break;
      start = `${entries.at(-1)!.key}\0`;
    }
  }
}

function changeOf(
  queue: Queue,
  entry: QueueEntry,
  { action, dateMs }: { readonly action: "run" | "discard"; readonly dateMs: number },
): QueueChange {
  const { key, id } = promotionOf(queue.partsOf(entry), dateMs);
  const mutations = [remove(entry.key)];
  if (action === "run") mutations.push(copyMutation(entry, queue.keyOfParts(key)), queue.wake);
  if (id !== null) {
    const recordKey = queue.keyOfParts(id.key);
    mutations.push(action === "run" ? recordMutation(recordKey, id.record) : remove(recordKey));
  }
  return { checks: [unchangedCheck(entry.key, entry)], mutations };
}
