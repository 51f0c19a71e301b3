// The interface of a database: that of `Deno.Kv`, with extensions.

import type { KvU64 } from "./kv_u64.ts";

/** A part of a key. Types sort in the order bytes, string, bigint, number, boolean. */
export type KvKeyPart = Uint8Array | string | number | bigint | boolean | symbol;

/** A key of at most 2,048 encoded bytes. */
export type KvKey = readonly KvKeyPart[];

/** An existing key with its versionstamp, but without its value. */
export interface KvKeyEntry {
  /** The key, as an array of parts. */
  key: KvKey;
  /**
   * The 20 hexadecimal digits that identify the key's last write. A later write has a greater
   * versionstamp.
   */
  versionstamp: string;
}

/** A key with its value. */
export interface KvEntry<T> extends KvKeyEntry {
  /** The stored value, decoded. */
  value: T;
}

/** An entry, or a key that does not exist. */
export type KvEntryMaybe<T> = KvEntry<T> | { key: KvKey; value: null; versionstamp: null };

/** A range of keys. It includes `start`, but neither `end` nor `prefix` itself. */
export type KvListSelector =
  | { prefix: KvKey }
  | { prefix: KvKey; start: KvKey }
  | { prefix: KvKey; end: KvKey }
  | { start: KvKey; end: KvKey };

/** The options of a read, accepted for compatibility with `Deno.Kv`. */
export interface KvReadOptions {
  /** Has no effect: every read is linearizable. */
  consistency?: "strong" | "eventual";
}

/** The limit, order, starting point and batch size of a list. */
export interface KvListOptions extends KvReadOptions {
  /** The greatest number of entries to return; all if not given. */
  limit?: number;
  /** The cursor of an earlier list with the same selector, to continue it. */
  cursor?: string;
  /** Whether to list in descending order of the keys. */
  reverse?: boolean;
  /**
   * The number of entries per request, up to 1,000. Each request reads at one revision, but
   * successive requests may see later revisions.
   */
  batchSize?: number;
}

/** An async iterator over the items of a list, with a cursor from which another list can continue. */
export interface KvCursorIterator<Item> extends AsyncIterableIterator<Item> {
  /**
   * The position after the last item that was returned; empty once the iterator has found the end
   * of the range. Reaching `limit` does not count as that. Throws before the first item, unless the
   * list was given a cursor.
   */
  readonly cursor: string;
  /** Returns the next item. */
  next(): Promise<IteratorResult<Item, undefined>>;
}

/** The options of `set`: when the key expires. */
export interface KvSetOptions {
  /** Milliseconds until the key expires; never if not given. */
  expireIn?: number;
}

/** A condition of a write. */
export interface AtomicCheck {
  /** The key whose versionstamp is checked. */
  key: KvKey;
  /**
   * The versionstamp to compare with. Null stands for a missing key, and is less than every
   * versionstamp.
   */
  versionstamp: string | null;
  /** Extension: how the key's versionstamp must relate to the given one; `=` if not given. */
  relation?: "=" | "!=" | "<" | ">";
}

/** A change of a key. */
export type KvMutation =
  | { type: "set"; key: KvKey; value: unknown; expireIn?: number }
  | { type: "delete"; key: KvKey }
  | { type: "sum"; key: KvKey; value: KvU64 | bigint | number }
  | { type: "min" | "max"; key: KvKey; value: KvU64 };

/** The result of a write that was applied. */
export interface KvCommitResult {
  /** Always true. */
  ok: true;
  /** The versionstamp of all keys that it wrote. */
  versionstamp: string;
}

/** The result of a write with a check that did not hold. */
export interface KvCommitError {
  /** Always false. */
  ok: false;
}

/** Extension: selects a queue of the database. */
export interface KvQueueOptions {
  /**
   * The name of the queue, with the rules of a database's name; the default queue if not given.
   * The methods that show or steer a queue also take `cron:NAME` for the runs of a schedule.
   * Those that steer it, and `cancelMessage`, refuse an explicit `undefined`.
   */
  queue?: string | undefined;
}

/** The options of `enqueue`: when the message is delivered, and what happens if its handler fails. */
export interface KvEnqueueOptions extends KvQueueOptions {
  /** Milliseconds until the message is delivered, up to 30 days; 0 if not given. */
  delay?: number;
  /**
   * The pauses in milliseconds before each retry of a failed delivery: up to 100, each of up to 30
   * days. The default has five, from 100 ms to a minute.
   */
  backoffSchedule?: readonly number[];
  /** Up to ten keys that are set to the message when its last attempt has failed. */
  keysIfUndelivered?: readonly KvKey[];
  /**
   * Extension: a name of up to 256 characters. The message replaces the waiting one with that id in its
   * queue. If that one is running, it finishes first, and loses its retries and its repetition.
   */
  messageId?: string | undefined;
  /**
   * Extension: the interval in milliseconds at which a message with an id is due again, whether a run
   * succeeds or fails. Times that pass during a run and its retries are skipped.
   */
  repeatMs?: number | undefined;
}

/** Extension: the options of `listenQueue`. */
export interface KvListenOptions extends KvQueueOptions {
  /** The greatest number of handlers that run at a time; 100 if not given. */
  concurrency?: number;
  /**
   * Milliseconds for which this listener may be dead, blocked or cut off before another listener
   * may take its messages; 10,000 if not given. It does not limit the time of a handler.
   */
  leaseMs?: number;
  /**
   * Milliseconds after which a handler's signal aborts with a `TimeoutError`, its attempt has failed,
   * and the listener no longer waits for it. There is no limit if not given.
   */
  timeoutMs?: number;
  /** Stops the listener from taking more messages. Running handlers may finish. */
  signal?: AbortSignal;
  /**
   * Called with errors that do not stop the listener, such as what a handler throws, why its
   * result was discarded, or why the listener has not started in time. If not given,
   * errors are logged to the console. If it throws, the listener stops, and rejects with that.
   */
  onError?: (error: unknown) => void;
}

/** Extension: the second argument of a queue handler, which describes this delivery of the message. */
export interface KvDelivery {
  /** The number of this attempt, from 1. */
  readonly attempt: number;
  /**
   * Aborted with a `ClaimLostError` when the listener may have lost its claim on the message, so
   * that another may get it. Aborted with an `AbortError` when the database is closed or
   * `listenQueue` fails, and with a `TimeoutError` after `timeoutMs`. If the handler has read this property, and returns only after the abort,
   * the delivery does not count as a success.
   */
  readonly signal: AbortSignal;
}

/** The numbers of messages in a queue, at one revision. */
export interface KvQueueStats {
  /** The number of messages that are due and wait for a listener. */
  ready: number;
  /** The number of messages that are not due yet, including those that wait for a retry. */
  delayed: number;
  /** The number of messages that a listener has claimed. */
  running: number;
  /** The number of messages whose last attempt has failed. */
  failed: number;
  /** The time since which the oldest ready message waits; null if there is none. */
  readySince: Date | null;
  /** Present while the queue is paused. */
  isPaused?: true;
  /** Present for the queue of a schedule. */
  schedule?: KvSchedule;
}

/** Extension: the state of a schedule. */
export interface KvSchedule {
  /** The cron expression of the copy that has started last. */
  expression: string;
  /** Its time zone. */
  timeZone: string;
  /** The first due time that is not enqueued yet; null if it is unknown. */
  nextAt: Date | null;
  /** Whether that time passed 30 seconds ago or more, and the schedule is not paused. */
  isOverdue: boolean;
  /** The last attempt that has ended, with its error or null; null if there is none. */
  lastRun: { dueAt: Date; endedAt: Date; error: string | null } | null;
}

/** Extension: a message that is not due yet. */
export interface KvDelayedMessage<T> extends KvEntry<T> {
  /** The time at which it is due. */
  dueAt: Date;
  /** The number of attempts that have failed. */
  attempts: number;
  /** The error of the last attempt, as text; null if that has not failed. */
  error: string | null;
  /** Its id, if it has one. */
  messageId: string | null;
  /** Its interval, if it repeats. */
  repeatMs: number | null;
}

/** Extension: selects one delayed message by the `key` that `delayedMessages` gave, or all of a queue. */
export type KvDelayedSelection = { key: KvKey } | KvQueueOptions & { all: true };

/** A message whose last attempt has failed. Deleting its key removes it. */
export interface KvFailedMessage<T> extends KvEntry<T> {
  /**
   * The number of attempts that counted as failed. The handler may have run more often, since a
   * delivery that a close or an outage interrupts need not count.
   */
  attempts: number;
  /** The error of the last attempt, as text. */
  error: string;
  /** The time at which the last attempt failed. */
  failedAt: Date;
}

/** Extension: the options of `cron`. */
export interface KvCronOptions
  extends
    Pick<KvListenOptions, "leaseMs" | "timeoutMs" | "signal" | "onError">,
    Pick<KvEnqueueOptions, "backoffSchedule"> {
  /** The time zone of the schedule, such as `Europe/Berlin`; UTC if not given. */
  timeZone?: string;
}

/** Extension: the argument of a schedule's handler. */
export interface KvCronRun extends KvDelivery {
  /** The time for which this run is due. It is the same in each attempt. */
  readonly dueAt: Date;
}

/** Extension: where `watchPrefix` begins. Without options, it begins with the next change. */
export interface KvWatchPrefixOptions {
  /** Whether to begin with a `reset` that has the current entries. */
  initial?: boolean;
  /** The last event that was handled, or the result of a write. If given, `initial` is ignored. */
  after?: { readonly versionstamp: string; readonly key?: KvKey } | null | undefined;
}

/**
 * Extension: an event of `watchPrefix`. A deletion has the versionstamp of its write. A `reset` has all
 * entries as of its versionstamp, and replaces all earlier events.
 */
export type KvChange<T> =
  | KvEntry<T> & { type: "set" }
  | KvKeyEntry & { type: "delete" }
  | { type: "reset"; entries: KvEntry<T>[]; versionstamp: string };

/** Up to 100 checks and 1,000 mutations that are applied together or not at all. */
export interface AtomicOperation {
  /** Adds conditions. They see the state before the write. */
  check(...checks: AtomicCheck[]): this;
  /** Adds changes. Each sees those before it. */
  mutate(...mutations: KvMutation[]): this;
  /** Adds to a {@linkcode KvU64}, modulo 2^64. */
  sum(key: KvKey, operand: bigint): this;
  /** Keeps the lesser of a {@linkcode KvU64} and the operand. */
  min(key: KvKey, operand: bigint): this;
  /** Keeps the greater of a {@linkcode KvU64} and the operand. */
  max(key: KvKey, operand: bigint): this;
  /** Stores a value. */
  set(key: KvKey, value: unknown, options?: KvSetOptions): this;
  /** Deletes a key. */
  delete(key: KvKey): this;
  /**
   * Extension: deletes the keys below a prefix. The commit rejects if its prefixes together have
   * more than 4,096 keys, or more than 512 KiB of keys as stored.
   */
  deletePrefix(prefix: KvKey): this;
  /**
   * Adds a message to a queue. Each message counts towards the limit of mutations, and so does each
   * queue that gets any. A `messageId` counts as one check and three mutations.
   */
  enqueue(value: unknown, options?: KvEnqueueOptions): this;
  /** Extension: cancels the message with an id, if there is one. A running one still finishes. */
  cancelMessage(messageId: string, options?: KvQueueOptions): this;
  /** Commits the operation. Resolves to `{ ok: false }` if a check did not hold. */
  commit(): Promise<KvCommitResult | KvCommitError>;
}

/**
 * A database, assignable to `Deno.Kv`. Most invalid requests fail with a `TypeError`, which some
 * methods throw synchronously. A request that the cluster cannot or may not serve rejects with a
 * `KvError`.
 */
export interface DenoKv extends Disposable, AsyncDisposable {
  /**
   * Reads a key.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * const { value, versionstamp } = await db.get(["users", "ada"]);
   * ```
   */
  get<T = unknown>(key: KvKey, options?: KvReadOptions): Promise<KvEntryMaybe<T>>;

  /**
   * Reads up to ten keys at one revision.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * const [ada, bob] = await db.getMany([["users", "ada"], ["users", "bob"]]);
   * ```
   */
  getMany<T extends readonly unknown[]>(
    keys: readonly [...{ [K in keyof T]: KvKey }],
    options?: KvReadOptions,
  ): Promise<{ [K in keyof T]: KvEntryMaybe<T[K]> }>;

  /**
   * Stores a value of up to 1 MiB.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * await db.set(["sessions", 7], { user: "ada" }, { expireIn: 60_000 });
   * ```
   */
  set(key: KvKey, value: unknown, options?: KvSetOptions): Promise<KvCommitResult>;

  /**
   * Deletes a key, if it exists.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * await db.delete(["sessions", 7]);
   * ```
   */
  delete(key: KvKey): Promise<void>;

  /**
   * Reads a range in the order of its keys.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * for await (const { key, value } of db.list({ prefix: ["users"] })) console.log(key, value);
   * ```
   */
  list<T = unknown>(
    selector: KvListSelector,
    options?: KvListOptions,
  ): KvCursorIterator<KvEntry<T>>;

  /**
   * Begins a write of several keys.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * const owner = await db.get(["owner"]);
   * await db.atomic().check(owner).set(owner.key, "ada").sum(["handovers"], 1n).commit();
   * ```
   */
  atomic(): AtomicOperation;

  /**
   * Streams the state of up to ten keys: first the current one, and then after changes. It may skip
   * intermediate states. With `raw` it may also repeat a state.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * for await (const [owner] of db.watch([["owner"]])) console.log(owner.value);
   * ```
   */
  watch<T extends readonly unknown[]>(
    keys: readonly [...{ [K in keyof T]: KvKey }],
    options?: { raw?: boolean },
  ): ReadableStream<{ [K in keyof T]: KvEntryMaybe<T[K]> }>;

  /**
   * Returns a placeholder to use as the last key part in `set`. The node replaces it with the
   * write's versionstamp.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * await db.set(["log", db.commitVersionstamp()], "started");
   * ```
   */
  commitVersionstamp(): symbol;

  /**
   * Adds a message of up to 128 KiB to a queue of the database.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * await db.enqueue({ remind: "ada" }, { delay: 60_000 });
   * ```
   */
  enqueue(value: unknown, options?: KvEnqueueOptions): Promise<KvCommitResult>;

  /**
   * Extension: cancels the message with an id, if there is one. A running one still finishes.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * await db.enqueue("ada", { messageId: "check/ada", delay: 60_000, repeatMs: 60_000 });
   * await db.cancelMessage("check/ada");
   * ```
   */
  cancelMessage(messageId: string, options?: KvQueueOptions): Promise<KvCommitResult>;

  /**
   * Calls `handler` with messages of a queue. Each message goes to one listener.
   * It is delivered again if the handler throws, or if its listener
   * dies or loses its claim (see `leaseMs`), as long as it has attempts left. The listener waits
   * through outages, also at its start.
   *
   * Resolves when the database is closed, or after `signal` when the running handlers have ended.
   * Rejects if waiting cannot help the listener, as when it lacks a permission.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * const signal = AbortSignal.timeout(100);
   * await db.listenQueue((message) => console.info(message), { concurrency: 4, signal });
   * ```
   */
  listenQueue(
    // deno-lint-ignore no-explicit-any -- the type of `Deno.Kv`, which handlers rely on
    handler: (value: any, delivery: KvDelivery) => unknown,
    options?: KvListenOptions,
  ): Promise<void>;
  /**
   * This overload also accepts a handler whose second parameter has a default value, which then
   * applies. A handler gets the {@linkcode KvDelivery} if its `length` is at least 2, or if that is 0
   * and the call has options. A parameter that is merely optional counts towards the `length`.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * const greet = (name = "you", greeting = "Hello") => console.info(greeting, name);
   * await db.listenQueue((name) => greet(name), { signal: AbortSignal.timeout(100) });
   * ```
   */
  listenQueue(
    // deno-lint-ignore no-explicit-any -- the type of `Deno.Kv`, which handlers rely on
    handler: ((value: any) => unknown) | ((value: any, delivery: KvDelivery) => unknown),
    options?: KvListenOptions,
  ): Promise<void>;
  /**
   * Repeats the first signature, because `Parameters` reads the last one.
   *
   * @example
   * ```ts
   * const handler: Parameters<DenoKv["listenQueue"]>[0] = (message) => console.info(message);
   * ```
   */
  listenQueue(
    // deno-lint-ignore no-explicit-any -- the type of `Deno.Kv`, which handlers rely on
    handler: (value: any, delivery: KvDelivery) => unknown,
    options?: KvListenOptions,
  ): Promise<void>;

  /**
   * Extension: counts the messages of a queue.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * const { ready, running, failed } = await db.queueStats();
   * ```
   */
  queueStats(options?: KvQueueOptions): Promise<KvQueueStats>;

  /**
   * Extension: reads the messages whose last attempt has failed in the last seven days, oldest first.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * for await (const { key, value } of db.failedMessages()) {
   *   await db.atomic().delete(key).enqueue(value).commit();
   * }
   * ```
   */
  failedMessages<T = unknown>(
    options?: KvListOptions & KvQueueOptions,
  ): KvCursorIterator<KvFailedMessage<T>>;

  /**
   * Extension: reads the messages that are not due yet: first those without an id, each kind by time.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * for await (const { dueAt, error } of db.delayedMessages()) console.info(dueAt, error);
   * ```
   */
  delayedMessages<T = unknown>(
    options?: KvQueueOptions,
  ): AsyncIterableIterator<KvDelayedMessage<T>>;

  /**
   * Extension: makes delayed messages due now. Resolves to their number.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * await db.runDelayed({ all: true, queue: "webhooks" });
   * ```
   */
  runDelayed(selection: KvDelayedSelection): Promise<number>;

  /**
   * Extension: deletes delayed messages, which ends their repetition. Resolves to their number.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * for await (const { key } of db.delayedMessages()) await db.discardDelayed({ key });
   * ```
   */
  discardDelayed(selection: KvDelayedSelection): Promise<number>;

  /**
   * Extension: stops all listeners of a queue or schedule from taking messages. Running ones finish.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * await db.pauseQueue({ queue: "cron:report" });
   * ```
   */
  pauseQueue(options?: KvQueueOptions): Promise<void>;

  /**
   * Extension: ends a pause.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * await db.resumeQueue({ queue: "cron:report" });
   * ```
   */
  resumeQueue(options?: KvQueueOptions): Promise<void>;

  /**
   * Extension: asks for one more run of a schedule, as soon as no earlier run is left. Rejects if
   * no program has started that schedule.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * await db.runSchedule("report").catch(console.info);
   * ```
   */
  runSchedule(name: string): Promise<void>;

  /**
   * Extension: runs `handler` once in the cluster for each time at which a cron expression is due, however
   * many programs make this call. A run is a message of the schedule's own queue, with its retries and its
   * claim. Runs do not overlap, and only the latest of several missed times runs.
   *
   * It resolves and rejects like `listenQueue`.
   *
   * @throws {TypeError} if the name, the expression or an option is invalid
   * @example
   * ```ts
   * declare const db: DenoKv;
   * const signal = AbortSignal.timeout(100);
   * await db.cron("report", "0 3 * * MON", ({ dueAt }) => console.info(dueAt), { signal });
   * ```
   */
  cron(
    name: string,
    schedule: string,
    handler: (run: KvCronRun) => unknown,
    options?: KvCronOptions,
  ): Promise<void>;

  /**
   * Extension: streams every change of the keys below a prefix, once and in order. If the store's history
   * lacks the next changes, it continues with a `reset`. Once it has begun, it outlasts any outage.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * for await (const change of db.watchPrefix(["users"], { initial: true })) console.log(change);
   * ```
   */
  watchPrefix<T = unknown>(
    prefix: KvKey,
    options?: KvWatchPrefixOptions,
  ): ReadableStream<KvChange<T>>;

  /**
   * Extension: counts the keys of a range.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * const users = await db.count({ prefix: ["users"] });
   * ```
   */
  count(selector: KvListSelector): Promise<number>;

  /**
   * Extension: reads a range without its values.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * for await (const { key } of db.keys({ prefix: ["users"] })) console.log(key);
   * ```
   */
  keys(selector: KvListSelector, options?: KvListOptions): KvCursorIterator<KvKeyEntry>;

  /**
   * Extension: deletes the keys below a prefix. More than 4,096 keys, or more than 512 KiB of keys
   * as stored, take several writes. The empty prefix also empties the queues.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * await db.deletePrefix(["sessions"]);
   * ```
   */
  deletePrefix(prefix: KvKey): Promise<void>;

  /**
   * Extension: returns the time at which a key expires; null if it is missing or never expires.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * const date = await db.expiresAt(["sessions", 7]);
   * ```
   */
  expiresAt(key: KvKey): Promise<Date | null>;

  /**
   * Refuses new requests, finishes the current ones, and ends all watches and listeners.
   *
   * @example
   * ```ts
   * declare const db: DenoKv;
   * await db.close();
   * ```
   */
  close(): Promise<void>;
}
