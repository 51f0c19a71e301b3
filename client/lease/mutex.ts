// Locks and elections: queues in the store whose first client holds the lock or is the leader.
//
// Each client puts a key with its own lease under the prefix of the queue. The create revision of
// the key is its position. A client holds the lock when no key of the queue has an earlier create
// revision. Each client watches only the key before its own, so that a release wakes one client,
// not all.

import type { ClaimOptions } from "./claim.ts";
import type { ClaimStore } from "./claim_store.ts";
import { HeldLockOrLeadership, isDetachedFromLease } from "./hold.ts";
import {
  KeepAlive,
  type LeaseTerm,
  renewIfLocallyExpired,
  withStoreLostSignal,
} from "./keep_alive.ts";
import { appendCause, KvError, retryableError } from "../kv_error.ts";
import type { LeaseContext } from "./lease.ts";
import { type RequestOptions, timeoutMsOf } from "../request_options.ts";
import { RequestScope } from "../time/request_scope.ts";
import { backoffMs } from "../time/backoff.ts";
import type { Entry } from "../txn/txn_operation.ts";
import type { Value } from "../txn/value.ts";

const TTL_SECONDS_DEFAULT = 15;
/**
 * The timeout for revoking a lease when leaving a queue, ending a registration or closing the
 * client, in milliseconds. If that fails, the lease expires.
 */
export const CLEANUP_REVOKE_TIMEOUT_MS = 2_000;

/** The arguments of a call that acquires a lock or a leadership. */
interface ClaimRequest {
  /** The name of what is requested, such as `lock nightly`. */
  readonly what: string;
  readonly value: Value;
  readonly options: ClaimOptions;
  /**
   * Whether a callback runs while the lock is held, as with `withLock`. Closing the client then
   * leaves the lock to expire.
   */
  readonly isBusy?: boolean;
}

/** Acquires a lock without waiting. Returns null if the lock is held, or somebody is waiting for it. */
export async function tryClaim(
  store: ClaimStore,
  prefix: string,
  { what, value, options, isBusy = false }: ClaimRequest,
): Promise<HeldLockOrLeadership | null> {
  const { ttl = TTL_SECONDS_DEFAULT, ...request } = options;
  const refuse = (error: unknown) => Promise.reject(withPermissionAdvice(error, prefix));
  const term = await store.leases.grantUnrenewed({ ttl, ...request }).catch(refuse);
  return await acquireOrRevokeLease(store, { term, isBusy }, async (context) => {
    const key = lockKeyForLease(prefix, term);
    const place = { key, value, lease: term.id };
    const token = await store.putFirst(prefix, place, withStoreLostSignal(term, request));
    if (token === null) return null;
    const inTime = await renewIfLocallyExpired(term, context, request);
    return new HeldLockOrLeadership(store, { what, key, token, revision: token, term: inTime });
  }).catch(refuse);
}

/**
 * Acquires a lock or leadership: waits until the client is first in the queue, even through
 * outages. If it loses its position, it joins the queue again.
 *
 * @throws {KvError} `timeout` if it was not the first in time, or a failure that is permanent
 * @throws The signal's reason
 */
export async function claim(
  store: ClaimStore,
  prefix: string,
  request: ClaimRequest,
): Promise<HeldLockOrLeadership> {
  const { timeoutMs, ...options } = request.options;
  if (timeoutMs === 0) {
    const taken = await tryClaim(store, prefix, { ...request, options });
    if (taken === null) throw lockTimeoutError(timeoutMs, { isBehind: true });
    return taken;
  }
  const waitLimit = new LockWaitScope(request.options, store);
  try {
    for (let attempts = 1;; attempts++) {
      try {
        return await joinQueueAndAcquire(store, prefix, { ...request, waitLimit });
      } catch (error) {
        waitLimit.signal.throwIfAborted();
        if (!isPositionLost(error)) throw withPermissionAdvice(error, prefix);
      }
      await waitLimit.sleep(backoffMs(attempts, store.random()));
    }
  } finally {
    waitLimit.dispose();
  }
}

/** Joins the queue and waits until the client is the first. */
async function joinQueueAndAcquire(
  store: ClaimStore,
  prefix: string,
  { waitLimit, ...asked }: ClaimRequest & { readonly waitLimit: LockWaitScope },
): Promise<HeldLockOrLeadership> {
  const { what, value, options, isBusy = false } = asked;
  const { ttl = TTL_SECONDS_DEFAULT } = options;
  const term = await store.leases.grantUnrenewed({
    ttl,
    signal: waitLimit.signal,
    timeoutMs: Infinity,
  });
  return await acquireOrRevokeLease(store, { term, isBusy }, async (context) => {
    // Leases do not expire during an outage, so a waiting client keeps its position.
    const waiting = new KeepAlive(term, context, { expiresLocally: false });
    const scope = new RequestScope(store.timers, Infinity, [waitLimit.signal, waiting.signal]);
    const request = { signal: scope.signal, timeoutMs: Infinity };
    try {
      const key = lockKeyForLease(prefix, term);
      const lease = term.id;
      const { createRevision: token } = await store.kv.put(key, value, { ...request, lease });
      const revision = await waitUntilFirstInQueue(store, { prefix, term, request, waitLimit });
      const inTime = await renewIfLocallyExpired(waiting.term, context, request);
      return new HeldLockOrLeadership(store, { what, key, token, revision, term: inTime });
    } finally {
      scope.dispose();
      waiting.end(new DOMException("The wait is over", "AbortError"));
    }
  });
}

/**
 * Runs `take`, which tries to acquire a lock with a lease, and tracks that lease in `places`
 * meanwhile. Revokes the lease unless `take` returns a hold that is not lost already.
 */
async function acquireOrRevokeLease<Taken extends HeldLockOrLeadership | null>(
  store: ClaimStore,
  { term, isBusy }: { readonly term: LeaseTerm; readonly isBusy: boolean },
  take: (context: LeaseContext) => Promise<Taken>,
): Promise<Taken> {
  const lease = term.id;
  const context = store.leases.contextOf(term);
  let isHeld = false;
  store.places.add(lease);
  try {
    const taken = await take(context);
    if (taken === null) return taken;
    taken.signal.throwIfAborted();
    store.places.hold(lease, { signal: taken.signal, isBusy });
    isHeld = true;
    return taken;
  } finally {
    if (!isHeld) {
      await context.revoke({ timeoutMs: CLEANUP_REVOKE_TIMEOUT_MS }).catch(() => {});
      store.places.delete(lease);
    }
  }
}

/**
 * Adds advice to a `permission_denied` error, with the queue's prefix that the role needs. The
 * node's own message names only a key, which differs in each attempt.
 */
function withPermissionAdvice(error: unknown, prefix: string): unknown {
  if (!(error instanceof KvError) || error.code !== "permission_denied") return error;
  const advice = "With a namespace role, use namespace() or the name NAMESPACE/NAME. " +
    `Any other role needs --readwrite ${prefix}`;
  return new KvError(`${error.message} ${advice}`, error);
}

function lockKeyForLease(prefix: string, { id }: LeaseTerm): string {
  return `${prefix}${id.padStart(16, "0")}`;
}

/**
 * Whether an error means that the client should join the queue again: its lease has ended, its key
 * was deleted or overwritten, it is unknown whether its key was written, or the queue was compacted
 * while it was read.
 */
function isPositionLost(error: unknown): boolean {
  return error instanceof KvError &&
    ["lease_not_found", "session_expired", "compacted"].includes(error.code);
}

/** Returns the entry with the lowest create revision, which holds the lock; null if there is none. */
export function earliestCreatedEntry(entries: readonly Entry[]): Entry | null {
  return entries.reduce<Entry | null>(
    (first, each) => first === null || each.createRevision < first.createRevision ? each : first,
    null,
  );
}

/** Waits until the client's key is first in the queue, and returns a revision at which it is. */
async function waitUntilFirstInQueue(
  store: ClaimStore,
  { prefix, term, request, waitLimit }: {
    readonly prefix: string;
    readonly term: LeaseTerm;
    readonly request: RequestOptions & { readonly signal: AbortSignal };
    readonly waitLimit: LockWaitScope;
  },
): Promise<number> {
  const key = lockKeyForLease(prefix, term);
  for (;;) {
    // A linearizable read. Check that our own key still exists: without it, having no key ahead
    // proves nothing.
    const { revision, entries } = await store.entries(prefix, request);
    const own = entries.find((each) => each.key === key);
    if (own === undefined) throw queuePositionLostError(key);
    if (isDetachedFromLease(own, term)) {
      await store.removePlace({ key, token: own.createRevision }, request);
      throw queuePositionLostError(key);
    }
    const ahead = entries.filter((each) => each.createRevision < own.createRevision);
    const [first, ...others] = ahead;
    if (first === undefined) return revision;
    waitLimit.isBehind = true;
    const before = others.reduce(
      (latest, each) => each.createRevision > latest.createRevision ? each : latest,
      first,
    );
    await waitUntilKeyDeleted(store, before.key, {
      revision: revision + 1,
      signal: request.signal,
    });
  }
}

async function waitUntilKeyDeleted(
  store: ClaimStore,
  key: string,
  from: { readonly revision: number; readonly signal: AbortSignal },
): Promise<void> {
  for await (const event of store.kv.watch({ key, ...from })) {
    if (event.type === "delete") return;
    if (event.type === "reset" && event.entries.length === 0) return;
  }
}

function queuePositionLostError(key: string): KvError {
  return retryableError(
    "lease_not_found",
    `Lost the position in the queue: The lease of ${key} ended`,
  );
}

function lockTimeoutError(
  timeoutMs: number,
  { isBehind }: { readonly isBehind: boolean },
): KvError {
  const why = isBehind ? "Another client holds it" : "The store did not respond";
  return retryableError("timeout", `Gave up after ${timeoutMs} ms: ${why}`);
}

/** Limits the wait for a lock. Its signal is aborted by the caller's signal, or at the timeout. */
class LockWaitScope extends RequestScope {
  /** Whether another client was seen ahead in the queue. This chooses the message of the timeout. */
  isBehind = false;
  readonly #cancel: () => void;

  constructor({ signal, ...options }: ClaimOptions, store: ClaimStore) {
    super(store.timers, timeoutMsOf(options, Infinity), [signal]);
    this.#cancel = store.timers.after(this.timeoutMs, () => {
      this.abort(appendCause(lockTimeoutError(this.timeoutMs, this), store.watching.waitReason()));
    });
  }

  override dispose(): void {
    this.#cancel();
    super.dispose();
  }
}
