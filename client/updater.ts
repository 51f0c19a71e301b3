// Changes values that other clients may change at the same time.

import type { PutAnswer } from "@raftkv/core/api";
import { Limiter } from "./request/limiter.ts";
import { RequestScope } from "./time/request_scope.ts";
import { backoffMs } from "./time/backoff.ts";
import type { Timers } from "./time/timers.ts";
import type { Kv } from "./kv.ts";
import { KvError } from "./kv_error.ts";
import type { PutOptions } from "./options.ts";
import { TIMEOUT_MS_DEFAULT, timeoutMsOf } from "./request_options.ts";
import type { StoredEntry } from "./txn/txn_operation.ts";
import type { Storable } from "./txn/value.ts";

/** The options of an {@linkcode Updater}. */
export interface UpdaterContext {
  readonly store: Pick<Kv, "get" | "put">;
  /** The prefix that `store` adds to each key, if it is a namespace. */
  readonly prefix?: string;
  readonly timers: Timers;
  readonly random: () => number;
  /** Returns the reason why requests are being retried. */
  readonly obstacle: () => Error | undefined;
  /** The time limit of updates without their own, in milliseconds. */
  readonly timeoutMs: number;
  /** Aborted when the client is closed. */
  readonly closed: AbortSignal;
}

type Change<T> = (found: StoredEntry | null) => Storable<T> | Promise<Storable<T>>;

/** The time for which an update keeps others from its key. Its callback may be waiting for one. */
const HOLD_MS_MAX = 1_000;
/** Pauses stop doubling after so many conflicts, so that a client that has lost often is not starved. */
const CONFLICTS_COUNTED_MAX = 4;
/**
 * The clients that contend for a key queue up at the store, so the slowest try of an update shows
 * how many they are. Their pauses spread over this multiple of its duration, so that most retries
 * meet no conflict.
 */
const CROWD_SPREAD = 6;
/** The greatest share of the remaining time for one pause. With less, a crowd overloads the store in the end. */
const PAUSE_SHARE_MAX = 0.6;

/** The updates of one client. Those of one key run one at a time, since only one could succeed. */
export class Updater {
  readonly #context: UpdaterContext;
  /** The limiter of each key that is being updated, by the full key. */
  readonly #limiters: Map<string, Limiter>;

  constructor(context: UpdaterContext, limiters = new Map<string, Limiter>()) {
    this.#context = context;
    this.#limiters = limiters;
  }

  /** Returns the updater of a namespace, which shares the limiters of this one. */
  within(store: UpdaterContext["store"], prefix: string): Updater {
    return new Updater({ ...this.#context, store, prefix }, this.#limiters);
  }

  /** Implements {@linkcode Kv.update}. */
  async update<T>(key: string, change: Change<T>, options: PutOptions): Promise<PutAnswer> {
    const { timers, closed, obstacle, prefix = "" } = this.#context;
    const fullKey = prefix + key;
    const timeoutMs = timeoutMsOf(options, this.#context.timeoutMs);
    const limiter = this.#limiters.get(fullKey) ??
      new Limiter({ timers, obstacle, slots: 1, holdMsMax: HOLD_MS_MAX });
    this.#limiters.set(fullKey, limiter);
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
    { key, change, options }: { key: string; change: Change<T>; options: PutOptions },
  ): Promise<PutAnswer> {
    const { store, random } = this.#context;
    const { ifRevision: _, ...others } = { ...options, timeoutMs: scope.timeoutMs };
    const keepsExpiry = options.ttl === undefined && options.lease === undefined;
    let slowestMs = 0;
    for (let conflicts = 1;; conflicts++) {
      const startMs = scope.elapsedMs;
      const found = await store.get(key, others);
      const readMs = scope.elapsedMs - startMs;
      const expiry = keepsExpiry && found?.lease !== undefined ? { lease: found.lease } : {};
      const value = await change(found);
      const sentMs = scope.elapsedMs;
      try {
        return await store.put<T>(key, value, { ...others, ...expiry, ifUnchanged: found });
      } catch (error) {
        const isOvertaken = error instanceof KvError && error.code === "precondition_failed";
        slowestMs = Math.max(slowestMs, readMs + scope.elapsedMs - sentMs);
        const leftMs = Math.min(scope.remainingMs, TIMEOUT_MS_DEFAULT);
        const crowdMs = Math.min(CROWD_SPREAD * slowestMs, PAUSE_SHARE_MAX * leftMs);
        const usualMs = backoffMs(Math.min(conflicts, CONFLICTS_COUNTED_MAX), 1);
        const pauseMs = random() * Math.max(usualMs, crowdMs);
        if (!isOvertaken || pauseMs >= scope.remainingMs) throw error;
        await scope.sleep(pauseMs);
      }
    }
  }
}
