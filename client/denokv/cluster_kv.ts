// The methods of a database.

import { asyncMethods, refuseSurplus, syncMethods } from "@raftkv/core/api";
import { batchesOfStream, type BatchLimits } from "@raftkv/client/bulk";
import { checkOptionNames, type OptionNames } from "@raftkv/client/direct";
import type { ReadRange } from "@raftkv/core/kv-connect";
import { isQueueName, QUEUE_ROOT_KEY_PART } from "@raftkv/core/queues";
import { AtomicBuilder, COMMIT_VERSIONSTAMP } from "./atomic_builder.ts";
import { isRangeTooLarge } from "./connection.ts";
import { Scheduler } from "./cron/scheduler.ts";
import type { Database } from "./database.ts";
import type {
  AtomicOperation,
  DenoKv,
  KvChange,
  KvCommitResult,
  KvCronOptions,
  KvCronRun,
  KvCursorIterator,
  KvDelayedMessage,
  KvDelayedSelection,
  KvDelivery,
  KvEnqueueOptions,
  KvEntry,
  KvEntryMaybe,
  KvFailedMessage,
  KvKey,
  KvKeyEntry,
  KvListenOptions,
  KvListOptions,
  KvListSelector,
  KvQueueOptions,
  KvQueueStats,
  KvSetOptions,
  KvWatchPrefixOptions,
} from "./deno_kv.ts";
import { decodeEntry, decodeKeyAndVersionstamp, decodeOptionalEntry } from "./entry.ts";
import { encodeKey } from "./key_codec.ts";
import { parseSelector, rangeOf, type Selector } from "./key_range.ts";
import { ListIterator } from "./list_iterator.ts";
import { prefixWatchStream } from "./prefix_watch.ts";
import {
  checkName,
  FAILED_OPTIONS,
  LISTEN_OPTIONS,
  QUEUE_OPTIONS,
  STATS_OPTIONS,
} from "./queue/arguments.ts";
import { Consumer } from "./queue/consumer.ts";
import { QUEUE_RANGE, rangeOfEncodedKey, remove, spansQueue } from "./queue/layout.ts";
import type { Queue } from "./queue/queue.ts";
import { failedMessageOf, readQueueStats } from "./queue/stats.ts";
import { changeDelayed, listDelayed, setPaused, triggerSchedule } from "./queue/steering.ts";
import { invalidRequestError, KV_LIMITS } from "./refusal.ts";
import { inheritFromDenoClass } from "./runtime.ts";
import { watchStream } from "./watch_stream.ts";

/**
 * The keys that `deletePrefix` deletes per write if it needs several. They must fit into a request as
 * they are stored, and a key can grow sevenfold by that.
 */
const DELETE_PREFIX_BATCH_LIMITS: BatchLimits<KvKeyEntry> = {
  itemsMax: KV_LIMITS.mutations,
  sizeMax: 200_000,
  sizeOf: ({ key }) => encodeKey(key).length,
};

// Only the methods that Deno lacks check these names, since libraries pass further ones to Deno's.
const SELECTOR_OPTIONS: OptionNames<Selector> = { prefix: true, start: true, end: true };
const KEYS_OPTIONS: OptionNames<KvListOptions> = {
  limit: true,
  cursor: true,
  reverse: "flag",
  batchSize: true,
  consistency: true,
};

type MaybeEntryTuple<T> = { [K in keyof T]: KvEntryMaybe<T[K]> };

/** Implements {@linkcode DenoKv}. */
export class ClusterKv implements DenoKv {
  readonly #database: Database;

  constructor(database: Database) {
    this.#database = database;
  }

  async get<T>(key: KvKey): Promise<KvEntryMaybe<T>> {
    const [entry] = await this.getMany<[T]>([key]);
    return entry;
  }

  async getMany<T extends readonly unknown[]>(keys: readonly KvKey[]): Promise<MaybeEntryTuple<T>> {
    const ranges = await this.#database.read(keys.map(rangeOfKey));
    return keys.map((key, index) =>
      decodeOptionalEntry(key, ranges[index]?.values?.[0])
    ) as MaybeEntryTuple<T>;
  }

  async set(key: KvKey, value: unknown, options?: KvSetOptions): Promise<KvCommitResult> {
    // A write without checks succeeds or rejects.
    return await this.atomic().set(key, value, options).commit() as KvCommitResult;
  }

  async delete(key: KvKey): Promise<void> {
    await this.atomic().delete(key).commit();
  }

  list<T>(selector: KvListSelector, options: KvListOptions = {}): KvCursorIterator<KvEntry<T>> {
    return new ListIterator(this.#database, {
      selector,
      options,
      keysOnly: false,
      itemOf: decodeEntry<T>,
    });
  }

  keys(selector: KvListSelector, options: KvListOptions = {}): KvCursorIterator<KvKeyEntry> {
    checkOptionNames(selector, SELECTOR_OPTIONS);
    checkOptionNames(options, KEYS_OPTIONS);
    return new ListIterator(this.#database, {
      selector,
      options,
      keysOnly: true,
      itemOf: decodeKeyAndVersionstamp,
    });
  }

  async count(selector: KvListSelector): Promise<number> {
    checkOptionNames(selector, SELECTOR_OPTIONS);
    const { start, end } = rangeOf(parseSelector(selector));
    const ranges = [{ start, end }, ...spansQueue({ start, end }) ? [QUEUE_RANGE] : []];
    const [all, queue] = await this.#database.read(
      ranges.map((range) => ({ ...range, limit: 1, countOnly: true })),
    );
    return (all?.count ?? 0) - (queue?.count ?? 0);
  }

  async expiresAt(key: KvKey): Promise<Date | null> {
    const [range] = await this.#database.read([{ ...rangeOfKey(key), keysOnly: true }]);
    const expireAtMs = range?.values?.[0]?.expireAtMs ?? 0;
    return expireAtMs > 0 ? new Date(expireAtMs) : null;
  }

  async deletePrefix(prefix: KvKey): Promise<void> {
    try {
      await this.atomic().deletePrefix(prefix).commit();
    } catch (error) {
      if (!isRangeTooLarge(error)) throw error;
      if (prefix.length === 0) await this.deletePrefix([QUEUE_ROOT_KEY_PART]);
      await this.#deleteInBatches(prefix);
    }
  }

  atomic(): AtomicOperation {
    return new AtomicBuilder(this.#database);
  }

  watch<T extends readonly unknown[]>(
    keys: readonly KvKey[],
    { raw = false } = {},
  ): ReadableStream<MaybeEntryTuple<T>> {
    return watchStream(this.#database, { keys, raw }) as ReadableStream<MaybeEntryTuple<T>>;
  }

  commitVersionstamp(): symbol {
    return COMMIT_VERSIONSTAMP;
  }

  async enqueue(value: unknown, options?: KvEnqueueOptions): Promise<KvCommitResult> {
    return await this.atomic().enqueue(value, options).commit() as KvCommitResult;
  }

  async cancelMessage(messageId: string, options?: KvQueueOptions): Promise<KvCommitResult> {
    return await this.atomic().cancelMessage(messageId, options).commit() as KvCommitResult;
  }

  async listenQueue(
    given: (value: never, delivery: KvDelivery) => unknown,
    givenOptions?: KvListenOptions,
  ): Promise<void> {
    const { closing } = this.#database;
    if (closing.aborted) throw new Error("Queue already closed");
    const options = givenOptions === undefined ? {} : givenOptions;
    checkOptionNames(options, LISTEN_OPTIONS);
    if (typeof given !== "function") throw invalidRequestError("handler");
    // A handler for Deno KV may have a second parameter with a default value. It has no options.
    const takesDelivery = given.length >= 2 || (given.length === 0 && givenOptions !== undefined);
    const handler = takesDelivery
      ? given
      : (value: never) => Reflect.apply(given, undefined, [value]);
    const queue = this.#queueOf(options);
    await this.#database.use((connection) =>
      new Consumer({ connection: connection.forListener(), queue, handler, options, closing })
        .run()
    );
  }

  cron(
    name: string,
    schedule: string,
    handler: (run: KvCronRun) => unknown,
    options: KvCronOptions = {},
  ): Promise<void> {
    const scheduler = new Scheduler(this.#database, { name, schedule, handler, options });
    return this.#database.use(() => scheduler.run());
  }

  watchPrefix<T>(prefix: KvKey, options: KvWatchPrefixOptions = {}): ReadableStream<KvChange<T>> {
    return prefixWatchStream(this.#database, prefix, options);
  }

  async queueStats(options: KvQueueOptions = {}): Promise<KvQueueStats> {
    checkOptionNames(options, STATS_OPTIONS);
    return await this.#database.use((connection) =>
      readQueueStats(connection, this.#queueOf(options, isQueueName))
    );
  }

  failedMessages<T>(
    options: KvListOptions & KvQueueOptions = {},
  ): KvCursorIterator<KvFailedMessage<T>> {
    checkOptionNames(options, FAILED_OPTIONS);
    const queue = this.#queueOf(options, isQueueName);
    return new ListIterator(this.#database, {
      selector: { prefix: [...queue.root, "failed"] },
      options,
      keysOnly: false,
      itemOf: (entry) => failedMessageOf(entry, queue) as KvFailedMessage<T>,
    });
  }

  delayedMessages<T>(options: KvQueueOptions = {}): AsyncIterableIterator<KvDelayedMessage<T>> {
    checkOptionNames(options, STATS_OPTIONS);
    return listDelayed(this.#database, this.#queueOf(options, isQueueName));
  }

  runDelayed(selection: KvDelayedSelection): Promise<number> {
    return changeDelayed(this.#database, selection, "run");
  }

  discardDelayed(selection: KvDelayedSelection): Promise<number> {
    return changeDelayed(this.#database, selection, "discard");
  }

  pauseQueue(options: KvQueueOptions = {}): Promise<void> {
    return this.#setPaused(options, { isPaused: true });
  }

  resumeQueue(options: KvQueueOptions = {}): Promise<void> {
    return this.#setPaused(options, { isPaused: false });
  }

  runSchedule(name: string): Promise<void> {
    return triggerSchedule(this.#database, name);
  }

  close(): Promise<void> {
    return this.#database.close();
  }

  [Symbol.dispose](): void {
    void this.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #queueOf({ queue }: KvQueueOptions, isValid?: (name: string) => boolean): Queue {
    return this.#database.queue(queue === undefined ? queue : checkName(queue, isValid));
  }

  async #setPaused(options: KvQueueOptions, state: { readonly isPaused: boolean }): Promise<void> {
    checkOptionNames(options, QUEUE_OPTIONS);
    const queue = this.#queueOf(options, isQueueName);
    await this.#database.use((connection) => connection.write(setPaused(queue, state)));
  }

  async #deleteInBatches(prefix: KvKey): Promise<void> {
    const keys = this.keys({ prefix }, { batchSize: KV_LIMITS.entries });
    for await (const batch of batchesOfStream(keys, DELETE_PREFIX_BATCH_LIMITS)) {
      // `delete` would refuse a key that its versionstamp has taken past the limit.
      const mutations = batch.map(({ key }) => remove(encodeKey(key)));
      await this.#database.use((connection) => connection.write({ mutations }));
    }
  }
}

inheritFromDenoClass("Kv", ClusterKv);

/** The methods that Deno has too, and that refuse only what its own refuse. */
type DenoMethod =
  | "get"
  | "getMany"
  | "set"
  | "delete"
  | "list"
  | "watch"
  | "atomic"
  | "commitVersionstamp";

refuseSurplus<Omit<DenoKv, DenoMethod>>(ClusterKv.prototype, {
  ...syncMethods(1, "failedMessages", "delayedMessages"),
  ...syncMethods(2, "keys", "watchPrefix"),
  ...asyncMethods(1, "count", "expiresAt", "deletePrefix", "queueStats", "runSchedule"),
  ...asyncMethods(1, "runDelayed", "discardDelayed", "pauseQueue", "resumeQueue"),
  ...asyncMethods(2, "enqueue", "cancelMessage", "listenQueue"),
  ...asyncMethods(4, "cron"),
});

function rangeOfKey(key: KvKey): ReadRange {
  return rangeOfEncodedKey(encodeKey(key));
}
