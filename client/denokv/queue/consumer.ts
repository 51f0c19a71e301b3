// One call of `listenQueue`: claims due messages while it is below its concurrency limit, and
// sleeps until the signal key changes or the next message is due.
//
// An idle consumer notices messages that a rollback brings back only at the next `enqueue`.

import { backoffMs } from "@raftkv/client/kv-connect";
import type { ListenerConnection } from "../connection.ts";
import type { KvDelivery, KvListenOptions } from "../deno_kv.ts";
import { invalidRequestError, KV_LIMITS } from "../refusal.ts";
import { isQuotaExceeded, isTransient } from "./error_kinds.ts";
import {
  callWhenAborted,
  CONSUMER_RETRY_PAUSE_MS,
  InterruptibleSleep,
  SLEEP_MS_MAX,
} from "./interruptible_sleep.ts";
import { mustRunAlone } from "./attempts.ts";
import { claimMessages } from "./claiming.ts";
import { DeliveryRunner } from "./deliveries.ts";
import type { WaitingMessage } from "./delivery.ts";
import { claimLostError } from "./held_claim.ts";
import {
  decodeMessageOrMarkUnreadable,
  queueEntriesIn,
  type QueueEntry,
  rangeOfEncodedKey,
} from "./layout.ts";
import { WRITE_BYTES_MAX } from "./outbox.ts";
import { ProcessJobs } from "./process_jobs.ts";
import type { Queue } from "./queue.ts";
import { Reaper } from "./reaper.ts";

interface ConsumerContext {
  readonly connection: ListenerConnection;
  readonly queue: Queue;
  readonly handler: (value: never, delivery: KvDelivery) => unknown;
  readonly options: KvListenOptions;
  /** Aborted when the database is closed. */
  readonly closing: AbortSignal;
  /** Called when the queue's signal key or its pause has changed. */
  readonly onSignal?: () => void;
}

const CONCURRENCY_DEFAULT = 100;
const LEASE_MS_DEFAULT = 10_000;
const LEASE_MS_MIN = 100;
/** The greatest number of messages in one claim. It has a check for each, and one for a pause. */
const CLAIM_MESSAGES_MAX = KV_LIMITS.checks - 1;
/**
 * The backoff stops growing after this many conflicts, so that a consumer that often loses is not
 * starved.
 */
const CONFLICT_BACKOFF_STEPS_MAX = 3;

/** Implements one `listenQueue` call: claims due messages, and passes them to the handler. */
export class Consumer {
  readonly #context: ConsumerContext;
  readonly #concurrency: number;
  readonly #leaseMs: number;
  /** Aborted when the consumer stops claiming messages. Running handlers may still finish. */
  readonly #stopped = new AbortController();
  /** Aborted when the consumer no longer waits for its running handlers. */
  readonly #closed = new AbortController();
  readonly #signalled: InterruptibleSleep;
  readonly #progressed: InterruptibleSleep;
  readonly #pause: InterruptibleSleep;
  readonly #deliveries: DeliveryRunner;
  readonly #reaper: Reaper;
  readonly #jobs: ProcessJobs;
  readonly #onError: (error: unknown) => void;
  /** The first exception of the program's `onError`, with which `run` rejects. */
  #thrown: { readonly error: unknown } | undefined;
  #isSignalled = false;
  /** Whether the cluster has accepted the watch of the signal key. */
  #hasWatched = false;
  /** Whether `onError` has been told that a full store refused the last claim. */
  #hasReportedQuota = false;
  /**
   * The number of consecutive claims that failed because another consumer took the messages first,
   * up to `CONFLICT_BACKOFF_STEPS_MAX`.
   */
  #conflicts = 0;
  /**
   * The number of entries that were last picked for a claim, and about how many of that size fit
   * into one claim. The limit of the next read is derived from them.
   */
  #last = { count: 0, countMax: CLAIM_MESSAGES_MAX };

  /** @throws {TypeError} if the handler or an option is invalid */
  constructor(context: ConsumerContext) {
    const { connection: { timers }, options } = context;
    const { concurrency = CONCURRENCY_DEFAULT, leaseMs = LEASE_MS_DEFAULT, timeoutMs = Infinity } =
      options;
    if (!Number.isInteger(concurrency) || concurrency < 1) {
      throw invalidRequestError("concurrency", `received ${concurrency}`);
    }
    if (!Number.isFinite(leaseMs) || leaseMs < LEASE_MS_MIN) {
      throw invalidRequestError("leaseMs", `received ${leaseMs}`);
    }
    if (typeof timeoutMs !== "number" || !(timeoutMs > 0)) {
      throw invalidRequestError("timeoutMs", `received ${timeoutMs}`);
    }
    const log = (error: unknown) => {
      if (!this.#hasWatched) return console.warn(`RaftKV: A queue's listener waits: ${error}`);
      console.error("Exception in queue handler", error);
    };
    const { onError: report = log } = options;
    if (typeof report !== "function") throw invalidRequestError("onError");
    // An exception must not reach the caller, which would then keep a claim for ever.
    const onError = (reported: unknown) => {
      try {
        report(reported);
      } catch (error) {
        this.#thrown ??= { error };
        this.#stop();
      }
    };
    const stopped = this.#stopped.signal;
    const closing = this.#closed.signal;
    this.#context = context;
    this.#onError = onError;
    this.#concurrency = concurrency;
    this.#leaseMs = leaseMs;
    this.#signalled = new InterruptibleSleep(timers, stopped);
    this.#pause = new InterruptibleSleep(timers, stopped);
    this.#progressed = new InterruptibleSleep(timers);
    const onProgress = () => this.#progressed.ring();
    const jobs = this.#jobs = ProcessJobs.of(timers);
    const limits = { leaseMs, timeoutMs };
    this.#deliveries = new DeliveryRunner({
      ...context,
      ...limits,
      jobs,
      closing,
      onError,
      onProgress,
    });
    const isOwn = (key: string) => this.#deliveries.holds(key);
    this.#reaper = new Reaper({ ...context, leaseMs, stopped, isOwn, onError });
  }

  /**
   * Runs until the consumer is stopped or closed, or until a permanent failure, with which it rejects.
   */
  async run(): Promise<void> {
    const { connection, closing, options: { signal } } = this.#context;
    const deliveries = this.#deliveries;
    const unlisten = [
      callWhenAborted(signal, () => this.#stop()),
      callWhenAborted(closing, () => this.#close()),
    ];
    const ends = await Promise.allSettled(
      [this.#watch(), this.#claimAll(), this.#reaper.run()].map((loop) =>
        loop.catch((error) => {
          if (this.#stopped.signal.aborted) return;
          this.#close();
          throw error;
        })
      ),
    );
    while (deliveries.running > 0 && !this.#closed.signal.aborted) await this.#progressed.wait();
    // Results are retried through an outage, which for the last copy of a cluster to stop has no end.
    let hasGivenUp = false;
    const cancel = connection.timers.after(this.#leaseMs, () => {
      hasGivenUp = !this.#closed.signal.aborted;
      this.#close();
    });
    while (deliveries.unwritten > 0) await this.#progressed.wait();
    cancel();
    deliveries.end();
    this.#close();
    for (const each of unlisten) each();
    for (const end of ends) if (end.status === "rejected") throw end.reason;
    if (hasGivenUp) this.#onError(claimLostError("unreachable"));
    if (this.#thrown !== undefined) throw this.#thrown.error;
  }

  #stop(): void {
    this.#stopped.abort();
    this.#progressed.ring();
  }

  #close(): void {
    this.#closed.abort();
    this.#stop();
  }

  /** Watches the signal key and the pause. It waits for a cluster that is down, and reports the reason once. */
  async #watch(): Promise<void> {
    const { connection, queue } = this.#context;
    const stopped = this.#stopped.signal;
    const pause = new InterruptibleSleep(connection.timers, stopped);
    for (let isFirst = true; !stopped.aborted; isFirst = false) {
      try {
        for await (const _ of connection.watch([queue.signalKey, queue.keyOf("paused")], stopped)) {
          this.#isSignalled = this.#hasWatched = true;
          this.#signalled.ring();
          this.#context.onSignal?.();
        }
        return;
      } catch (error) {
        if (!isTransient(error)) throw error;
        if (isFirst) this.#onError(error);
        await pause.wait(CONSUMER_RETRY_PAUSE_MS);
      }
    }
  }

  get #freeSlots(): number {
    return this.#concurrency - this.#deliveries.running;
  }

  async #claimAll(): Promise<void> {
    // Wait for the watch first: its initial state starts the first claim.
    for (let idleMs = Infinity;;) {
      if (!this.#isSignalled && idleMs > 0) await this.#signalled.wait(idleMs);
      await this.#until(() => this.#freeSlots > 0);
      if (this.#stopped.signal.aborted) return;
      this.#isSignalled = false;
      try {
        idleMs = await this.#claimNext();
      } catch (error) {
        if (!isTransient(error) && !isQuotaExceeded(error)) throw error;
        if (isQuotaExceeded(error) && !this.#hasReportedQuota) this.#onError(error);
        this.#hasReportedQuota ||= isQuotaExceeded(error);
        await this.#pause.wait(CONSUMER_RETRY_PAUSE_MS);
        idleMs = 0;
      }
    }
  }

  /**
   * Claims the next due messages. Returns how long to sleep before trying again, unless the signal
   * key changes.
   */
  async #claimNext(): Promise<number> {
    const { connection, queue } = this.#context;
    const stopped = this.#stopped.signal;
    const { due, idleMs } = await this.#readHead();
    if (due.length === 0 || stopped.aborted) {
      this.#conflicts = 0;
      return idleMs;
    }
    if (this.#jobs.isReserved) return await this.#jobs.untilReleased(stopped).then(() => 0);
    const size = Math.min(this.#freeSlots, CLAIM_MESSAGES_MAX);
    const part = this.#conflicts === 0 ? 0 : connection.random() * Math.ceil(due.length / size);
    const picked = due.slice(Math.floor(part) * size);
    // The lease of a claim is in the folder of its messages, so either all of them have ids or none.
    const alike = picked.filter((entry) => queue.hasId(entry) === queue.hasId(picked[0]!));
    const waiting = messagesForOneClaim(this.#fitting(alike.slice(0, size)));
    const claim = () => this.#claim(waiting);
    await (mustRunAlone(waiting[0]!.message) ? this.#jobs.runAlone(claim, stopped) : claim());
    if (this.#conflicts > 0) {
      await this.#pause.wait(backoffMs(this.#conflicts, connection.random()));
    }
    return 0;
  }

  /** Reads the first due messages in order, and how long to sleep if there are none. */
  async #readHead(): Promise<{ readonly due: readonly QueueEntry[]; readonly idleMs: number }> {
    const { connection, queue } = this.#context;
    const { count, countMax } = this.#last;
    // After a conflict, read more of the queue and claim a random part of it, which other consumers
    // are less likely to choose.
    const limit = Math.min(countMax, Math.max(this.#freeSlots, count) * 4 ** this.#conflicts);
    const { due, later } = queue.delayedRanges();
    const { ranges = [], dateMs = connection.clock.dateMs() } = await connection.readWithTime([
      rangeOfEncodedKey(queue.keyOf("paused")),
      { ...queue.rangeWithIdsOf("leases"), limit: 1, keysOnly: true },
      { ...queue.rangeOf("ready"), limit },
      ...due.map((range) => ({ ...range, limit })),
      ...later.map((range) => ({ ...range, limit: 1, keysOnly: true })),
    ]);
    const [paused = [], leases = [], ready = [], ...timed] = ranges.map(queueEntriesIn);
    if (leases.length > 0) this.#reaper.onLeases();
    if (paused.length > 0) return { due: [], idleMs: Infinity };
    // The ranges were chosen by an estimate of the date, so only the response proves what is due.
    const delayed = timed.slice(0, due.length).flat().filter((entry) =>
      queue.timeMsOf(entry) <= dateMs
    );
    const nextMs = Math.min(...timed.flatMap(([first]) => first ? queue.timeMsOf(first) : []));
    return {
      due: delayed.length === 0
        ? ready
        : [...ready, ...delayed].sort((one, other) => queue.timeMsOf(one) - queue.timeMsOf(other)),
      idleMs: nextMs === Infinity ? Infinity : Math.min(nextMs - dateMs, SLEEP_MS_MAX),
    };
  }

  /** Returns as many of the first entries as fit into one write, and at least one. */
  #fitting(entries: readonly QueueEntry[]): readonly QueueEntry[] {
    let sizeBytes = 0;
    const fitting = entries.filter(({ value }, at) =>
      (sizeBytes += value.length) <= WRITE_BYTES_MAX || at === 0
    );
    const countMax = Math.ceil(WRITE_BYTES_MAX * entries.length / sizeBytes);
    this.#last = { count: fitting.length, countMax: Math.min(countMax, CLAIM_MESSAGES_MAX) };
    return fitting;
  }

  async #claim(waiting: readonly WaitingMessage[]): Promise<void> {
    const own = { leaseMs: this.#leaseMs, deliveries: this.#deliveries, onError: this.#onError };
    this.#jobs.add(waiting);
    try {
      const isClaimed = await claimMessages({ ...this.#context, ...own }, waiting);
      this.#conflicts = isClaimed ? 0 : Math.min(this.#conflicts + 1, CONFLICT_BACKOFF_STEPS_MAX);
      this.#hasReportedQuota &&= !isClaimed;
    } finally {
      this.#jobs.delete(waiting);
    }
  }

  async #until(holds: () => boolean): Promise<void> {
    while (!holds() && !this.#stopped.signal.aborted) await this.#progressed.wait();
  }
}

/**
 * Decodes entries, and returns the leading ones that may be claimed together (see
 * `mustRunAlone`).
 */
function messagesForOneClaim(entries: readonly QueueEntry[]): readonly WaitingMessage[] {
  const waiting: WaitingMessage[] = [];
  for (const entry of entries) {
    const message = decodeMessageOrMarkUnreadable(entry);
    if (mustRunAlone(message)) return waiting.length > 0 ? waiting : [{ entry, message }];
    waiting.push({ entry, message });
  }
  return waiting;
}
