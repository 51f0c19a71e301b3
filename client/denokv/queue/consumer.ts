// One call of `listenQueue`: claims due messages while it is below its concurrency limit, and
// sleeps until the signal key changes or the next message is due.
//
// An idle consumer notices messages that a rollback brings back only at the next `enqueue`.

import { KvError } from "@raftkv/client";
import { backoffMs } from "@raftkv/client/kv-connect";
import { toHex } from "@raftkv/core/bytes";
import { STATUS } from "@raftkv/core/kv-connect";
import { LogThrottle } from "@raftkv/core/reminder";
import type { ListenerConnection } from "../connection.ts";
import type { KvDelivery, KvListenOptions } from "../deno_kv.ts";
import { invalidRequestError, KV_LIMITS } from "../refusal.ts";
import {
  callWhenAborted,
  CONSUMER_RETRY_PAUSE_MS,
  InterruptibleSleep,
  isQuotaExceeded,
  isTransient,
} from "./alarm.ts";
import { mustBeClaimedAlone } from "./attempts.ts";
import { DeliveryRunner } from "./deliveries.ts";
import type { WaitingMessage } from "./delivery.ts";
import { type Claim, claimLostError } from "./held_claim.ts";
import {
  copyMutation,
  decodeMessageOrMarkUnreadable,
  encodeLeaseTerms,
  keyExistsCheck,
  queueEntriesIn,
  type QueueEntry,
  remove,
  setMutation,
} from "./layout.ts";
import { WRITE_BYTES_MAX } from "./outbox.ts";
import type { Queue } from "./queue.ts";
import { Reaper } from "./reaper.ts";

interface ConsumerContext {
  readonly connection: ListenerConnection;
  readonly queue: Queue;
  readonly handler: (value: never, delivery: KvDelivery) => unknown;
  readonly options: KvListenOptions;
  /** Aborted when the database is closed. */
  readonly closing: AbortSignal;
}

const CONCURRENCY_DEFAULT = 100;
const LEASE_MS_DEFAULT = 10_000;
const LEASE_MS_MIN = 100;
/**
 * The greatest number of messages in one claim. To end a claim, a reaper needs a check for each
 * message and one for the lease.
 */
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
  readonly #onError: (error: unknown) => void;
  /** The first exception of the program's `onError`, with which `run` rejects. */
  #thrown: { readonly error: unknown } | undefined;
  #isSignalled = false;
  /** Whether the cluster has accepted the watch of the signal key. */
  #hasWatched = false;
  /**
   * Whether handlers are running for unclaimed messages, because the store is full and refuses claims.
   */
  #lacksClaim = false;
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
    const { connection: { timers }, options, handler } = context;
    const { concurrency = CONCURRENCY_DEFAULT, leaseMs = LEASE_MS_DEFAULT } = options;
    if (typeof handler !== "function") throw invalidRequestError("handler");
    if (!Number.isInteger(concurrency) || concurrency < 1) {
      throw invalidRequestError("concurrency", `received ${concurrency}`);
    }
    if (!Number.isFinite(leaseMs) || leaseMs < LEASE_MS_MIN) {
      throw invalidRequestError("leaseMs", `received ${leaseMs}`);
    }
    const reminder = new LogThrottle();
    const log = (error: unknown) => {
      if (!this.#hasWatched) return console.warn(`RaftKV: A queue's listener waits: ${error}`);
      // Limit the logging. An unclaimed message uses up no attempt, and so fails again and again
      // while the store is full.
      if (this.#lacksClaim && !reminder.isDue(timers.nowMs())) return;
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
    this.#deliveries = new DeliveryRunner({ ...context, leaseMs, closing, onError, onProgress });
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

  /** Watches the signal key. It waits for a cluster that is down, and reports the reason once. */
  async #watch(): Promise<void> {
    const { connection, queue } = this.#context;
    const stopped = this.#stopped.signal;
    const pause = new InterruptibleSleep(connection.timers, stopped);
    for (let isFirst = true; !stopped.aborted; isFirst = false) {
      try {
        for await (const _ of connection.watch([queue.signalKey], stopped)) {
          this.#isSignalled = this.#hasWatched = true;
          this.#signalled.ring();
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
    const { count, countMax } = this.#last;
    // After a conflict, read more of the queue and claim a random part of it, which other consumers
    // are less likely to choose.
    const limit = Math.min(countMax, Math.max(this.#freeSlots, count) * 4 ** this.#conflicts);
    const { due, later } = queue.delayedRanges();
    const [ready = [], delayed = [], [next] = [], leases = []] = (await connection.read([
      { ...queue.rangeOf("ready"), limit },
      { ...due, limit },
      { ...later, limit: 1, keysOnly: true },
      { ...queue.rangeOf("leases"), limit: 1, keysOnly: true },
    ])).map(queueEntriesIn);
    if (leases.length > 0) this.#reaper.onLeases();
    const head = delayed.length === 0
      ? ready
      : [...ready, ...delayed].sort((one, other) => queue.timeMsOf(one) - queue.timeMsOf(other));
    if (head.length === 0 || this.#stopped.signal.aborted) {
      this.#conflicts = 0;
      return next === undefined ? Infinity : queue.timeMsOf(next) - connection.dateMs();
    }
    const size = Math.min(this.#freeSlots, CLAIM_MESSAGES_MAX);
    const part = this.#conflicts === 0 ? 0 : connection.random() * Math.ceil(head.length / size);
    const first = Math.floor(part) * size;
    await this.#claim(messagesForOneClaim(this.#fitting(head.slice(first, first + size))));
    return 0;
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
    const { connection, queue } = this.#context;
    const first = waiting[0]!.entry;
    // The claim is named after its first message. Only one claim can take this version of that
    // message, so the name is unique.
    const name = [...queue.partsOf(first).slice(1), toHex(first.versionstamp)].join("-");
    const value = await encodeLeaseTerms({ leaseMs: this.#leaseMs, usesAttempt: true });
    const lease = { name, key: queue.keyOf("leases", name), value };
    const messages = waiting.map(({ entry, message }, at) => ({
      entry,
      message,
      key: queue.keyOf("running", name, `${at}`.padStart(2, "0")),
    }));
    const sentMs = connection.timers.nowMs();
    let isClaimed = false;
    try {
      const { status, versionstamp = "" } = await connection.write({
        checks: waiting.map(({ entry: { key, versionstamp } }) => ({ key, versionstamp })),
        mutations: [
          ...messages.flatMap(({ entry, key }) => [remove(entry.key), copyMutation(entry, key)]),
          setMutation(lease.key, lease.value),
        ],
      });
      isClaimed = status === STATUS.success;
      if (isClaimed) {
        this.#conflicts = 0;
        return await this.#begin({ lease, versionstamp, sentMs, messages });
      }
    } catch (error) {
      // If the claim was written after all, nobody renews its lease, and a reaper ends it.
      const isInDoubt = error instanceof KvError && error.outcome === "unknown";
      if (isClaimed || isInDoubt) this.#deliveries.abandonClaim(lease);
      if (!isQuotaExceeded(error) || isClaimed) throw error;
      return await this.#deliverUnclaimed(waiting);
    }
    this.#conflicts = Math.min(this.#conflicts + 1, CONFLICT_BACKOFF_STEPS_MAX);
    await this.#pause.wait(backoffMs(this.#conflicts, connection.random()));
  }

  /**
   * Passes the messages of a new claim to the handler. If the claim's write took more than half of
   * the lease, it renews the lease first, and drops the claim if that is gone.
   */
  async #begin(claim: Claim): Promise<void> {
    const { connection } = this.#context;
    const sentMs = connection.timers.nowMs();
    if (sentMs - claim.sentMs <= this.#leaseMs / 2) return this.#deliveries.begin(claim);
    const { key, value } = claim.lease;
    const { status } = await connection.write({
      checks: [keyExistsCheck(key)],
      mutations: [setMutation(key, value)],
    });
    if (status === STATUS.success) this.#deliveries.begin({ ...claim, sentMs });
  }

  /**
   * Runs the handler for messages without claiming them. A full store accepts only deletions, and the
   * queue's backlog may be what fills it. The price is that other consumers may get the same messages.
   */
  async #deliverUnclaimed(waiting: readonly WaitingMessage[]): Promise<void> {
    const deliveries = this.#deliveries;
    if (this.#stopped.signal.aborted) return;
    let left = waiting.length;
    this.#lacksClaim = true;
    for (const each of waiting) deliveries.beginUnclaimed(each, () => left--);
    await this.#until(() => deliveries.running + deliveries.unwritten === 0);
    this.#lacksClaim = false;
    if (left > 0) await this.#pause.wait(CONSUMER_RETRY_PAUSE_MS);
  }

  async #until(holds: () => boolean): Promise<void> {
    while (!holds() && !this.#stopped.signal.aborted) await this.#progressed.wait();
  }
}

/**
 * Decodes entries, and returns the leading ones that may be claimed together (see
 * `mustBeClaimedAlone`).
 */
function messagesForOneClaim(entries: readonly QueueEntry[]): readonly WaitingMessage[] {
  const waiting: WaitingMessage[] = [];
  for (const entry of entries) {
    const message = decodeMessageOrMarkUnreadable(entry);
    if (mustBeClaimedAlone(message)) return waiting.length > 0 ? waiting : [{ entry, message }];
    waiting.push({ entry, message });
  }
  return waiting;
}
