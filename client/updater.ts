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
  /** For each key that is being updated, with its prefix, the limiter that serializes its updates. */
  readonly limiters: Map<string, Limiter>;
}

interface Update<T> {
  readonly change: (found: StoredEntry | null) => Storable<T> | Promise<Storable<T>>;
  readonly options: PutOptions;
}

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
 * Runs the read-modify-write loop of {@linkcode Kv.update}. One client's updates of the same key
 * take turns of up to `SAME_KEY_BLOCKING_MS_MAX`, since only one of several concurrent ones could
 * succeed.
 */
export async function update<T>(
  context: UpdaterContext,
  key: string,
  { change, options }: Update<T>,
): Promise<PutAnswer> {
  checkOptionNames(options, UPDATE_OPTIONS);
  const { timers, closed, waitReason, prefix, limiters } = context;
  const fullKey = prefix + key;
  const timeoutMs = timeoutMsOf(options, context.timeoutMs);
  const limiter = limiters.get(fullKey) ??
    new Limiter({ timers, waitReason, slots: 1, holdMsMax: SAME_KEY_BLOCKING_MS_MAX });
  if (sharesWorkBetweenRequests()) limiters.set(fullKey, limiter);
  try {
    return await limiter.run({ timeoutMs, signal: options.signal }, async (leftMs) => {
      const scope = new RequestScope(timers, leftMs, [closed, options.signal]);
      return await repeat(context, scope, { key, change, options }).finally(() => scope.dispose());
    });
  } finally {
    if (limiters.get(fullKey)?.isIdle) limiters.delete(fullKey);
  }
}

async function repeat<T>(
  { store, random }: UpdaterContext,
  scope: RequestScope,
  { key, change, options }: Update<T> & { readonly key: string },
): Promise<PutAnswer> {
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
