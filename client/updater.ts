// Changes values that other clients may change at the same time.

import type { PutAnswer } from "@raftkv/core/api";
import { Limiter } from "./time/limiter.ts";
import { RequestScope } from "./time/request_scope.ts";
import { backoffMs } from "./time/backoff.ts";
import { sharesWorkBetweenRequests, type Timers } from "./time/timers.ts";
import type { Kv } from "./kv.ts";
import { KvError } from "./kv_error.ts";
import { type PutOptions, UPDATE_OPTIONS } from "./options.ts";
import { TIMEOUT_MS_DEFAULT, timeoutMsOf } from "./request_options.ts";
import type { StoredEntry } from "./txn/txn_operation.ts";
import type { Storable } from "./txn/value.ts";
import { checkOptionNames } from "./option_names.ts";

interface UpdaterContext {
  readonly store: Pick<Kv, "get" | "put">;
  /** The prefix that `store` adds to each key, if it is a namespace. */
  readonly prefix: string;
  readonly timers: Timers;
  readonly random: () => number;
  /** Returns the reason why the client's requests are being retried, for the message of a timeout. */
  readonly waitReason: () => Error | undefined;
  /** The timeout of an update whose options have none, in milliseconds. */
  readonly timeoutMs: number;
  /** Aborted when the client is closed. */
  readonly closed: AbortSignal;
}

type UpdateCallback<T> = (found: StoredEntry | null) => Storable<T> | Promise<Storable<T>>;

/**
 * The longest time for which an update blocks this client's other updates of the same key. The
 * limit avoids a deadlock if its callback waits for such an update.
 */
const SAME_KEY_BLOCKING_MS_MAX = 1_000;
/**
 * The backoff stops doubling after this many conflicts, so that a client that often loses is not
 * starved.
 */
const CONFLICT_BACKOFF_STEPS_MAX = 4;
/**
 * The pause before retrying an update is random, up to this multiple of the update's slowest try.
 * Clients that contend for a key queue up at the store, so that duration shows how many they are.
 * Spreading their retries this widely lets most of them succeed without a conflict.
 */
const PAUSE_TO_SLOWEST_TRY_RATIO_MAX = 6;
/**
 * The greatest share of an update's remaining time that one pause for contention may take. With a
 * smaller share, many contending clients would eventually overload the store.
 */
const PAUSE_SHARE_OF_TIME_LEFT_MAX = 0.6;

/**
 * Runs the read-modify-write loops of {@linkcode Kv.update} for one client. Updates of the same key
 * take turns of up to `SAME_KEY_BLOCKING_MS_MAX`, since only one of several concurrent ones could
 * succeed.
 */
export class Updater {
  readonly #context: UpdaterContext;
  /**
   * For each key that is being updated, the limiter that serializes its updates. Keys include the
   * prefix, since a client shares these with its namespaces.
   */
  readonly #limiters: Map<string, Limiter>;

  constructor(context: UpdaterContext, limiters: Map<string, Limiter>) {
    this.#context = context;
    this.#limiters = limiters;
  }

  /** Implements {@linkcode Kv.update}. */
  async update<T>(key: string, change: UpdateCallback<T>, options: PutOptions): Promise<PutAnswer> {
    checkOptionNames(options, UPDATE_OPTIONS);
    const { timers, closed, waitReason, prefix } = this.#context;
    const fullKey = prefix + key;
    const timeoutMs = timeoutMsOf(options, this.#context.timeoutMs);
    const limiter = this.#limiters.get(fullKey) ??
      new Limiter({ timers, waitReason, slots: 1, holdMsMax: SAME_KEY_BLOCKING_MS_MAX });
    if (sharesWorkBetweenRequests()) this.#limiters.set(fullKey, limiter);
    try {
      return await limiter.run({ timeoutMs, signal: options.signal }, async (leftMs) => {
        const scope = new RequestScope(timers, leftMs, [closed, options.signal]);
        return await this.#repeat(scope, { key, change, options }).finally(() => scope.dispose());
      });
    } finally {
      if (this.#limiters.get(fullKey)?.isIdle) this.#limiters.delete(fullKey);
    }
  }

  async #repeat<T>(
    scope: RequestScope,
    { key, change, options }: { key: string; change: UpdateCallback<T>; options: PutOptions },
  ): Promise<PutAnswer> {
    const { store, random } = this.#context;
    const limited = { ...options, timeoutMs: scope.timeoutMs };
    const { ttl, lease, ...reading } = limited;
    const keepsExpiry = ttl === undefined && lease === undefined;
    let slowestMs = 0;
    for (let conflicts = 1;; conflicts++) {
      const startMs = scope.elapsedMs;
      const found = await store.get(key, reading);
      const readMs = scope.elapsedMs - startMs;
      const expiry = keepsExpiry && found?.lease !== undefined ? { lease: found.lease } : {};
      const value = await change(found);
      const sentMs = scope.elapsedMs;
      try {
        return await store.put<T>(key, value, { ...limited, ...expiry, ifUnchanged: found });
      } catch (error) {
        const isOvertaken = error instanceof KvError && error.code === "precondition_failed";
        slowestMs = Math.max(slowestMs, readMs + scope.elapsedMs - sentMs);
        const leftMs = Math.min(scope.remainingMs, TIMEOUT_MS_DEFAULT);
        const contentionMs = Math.min(
          PAUSE_TO_SLOWEST_TRY_RATIO_MAX * slowestMs,
          PAUSE_SHARE_OF_TIME_LEFT_MAX * leftMs,
        );
        const usualMs = backoffMs(Math.min(conflicts, CONFLICT_BACKOFF_STEPS_MAX), 1);
        const pauseMs = random() * Math.max(usualMs, contentionMs);
        if (!isOvertaken || pauseMs >= scope.remainingMs) throw error;
        await scope.sleep(pauseMs);
      }
    }
  }
}
