// Keeps a key in the store for as long as a program runs.

import { KvError } from "../kv_error.ts";
import type { Kv } from "../kv.ts";
import { backoffMs } from "../time/backoff.ts";
import { deferred } from "../time/deferred.ts";
import { onAbort, RequestScope } from "../time/request_scope.ts";
import type { StoredEntry } from "../txn/txn_operation.ts";
import { type Value, valueFields } from "../txn/value.ts";
import { follow, type WatcherContext } from "../watch/watcher.ts";
import { rawOf, RawValue } from "../wire/raw_json.ts";
import { inStoreOf, KeepAlive } from "./keep_alive.ts";
import type { Leases } from "./leases.ts";
import { WITHDRAW_MS_MAX } from "./mutex.ts";
import type { Places } from "./places.ts";

/** Options of a registration. */
export interface RegisterOptions {
  /** The whole seconds for which the key outlasts a program that has died; 10 if not given. */
  readonly ttl?: number;
  /**
   * Ends the wait for the first write, which then rejects with the signal's reason. It later closes the
   * registration.
   */
  readonly signal?: AbortSignal;
}

/** The parts of a client that a registration uses. */
export interface RegistrationContext extends WatcherContext {
  readonly kv: Pick<Kv, "put">;
  readonly leases: Leases;
  readonly places: Places;
  /** Tells the program of a failure that the registration outlasts. */
  readonly report: (error: Error) => void;
}

type Wanted = RegisterOptions & { readonly key: string; readonly value: Value };

const TTL_SECONDS_DEFAULT = 10;
/** The least time for one renewal, with all its attempts. */
const RENEWAL_MS_MIN = 5_000;
/** After a round of this length, the next one is no repetition, and needs no pause. */
const AT_REST_MS = 1_000;

/**
 * A key that stays in the store until the registration or its client is closed, or the program dies.
 *
 * ```ts
 * import { connect } from "@raftkv/client";
 *
 * await using kv = connect({ endpoints: ["http://localhost:8001"] });
 * await kv.register("services/api/a", { url: "http://10.0.0.1:8080" }, { ttl: 10 });
 * ```
 *
 * It keeps its lease for as long as the store has it, so an outage removes no key. It writes the key again
 * after the end of that lease, a restore, a deletion or an edit. It never changes a key that it did not
 * create: it reports such a key to `onError` of the client, and waits until the key is gone.
 *
 * It is no lock. A program that is cut off from the store does not learn that its key has expired. An edit
 * takes the key off the lease, so the key stays if the registration ends before it has undone that edit.
 */
export class Registration implements AsyncDisposable {
  /** The key. */
  readonly key: string;
  readonly #context: RegistrationContext;
  readonly #value: RawValue;
  readonly #ttl: number;
  readonly #closing = new AbortController();
  readonly #scope: RequestScope;
  readonly #listed = deferred();
  readonly #keeping: Promise<void>;
  #wasListed = false;
  #lease: KeepAlive | null = null;
  /** The generation of the store in which the lease is known to be its own. */
  #generation = 0;
  /** The last write of the key. It counts in the store that took it, and in a restored one. */
  #written: Pick<StoredEntry, "createRevision" | "modRevision"> | null = null;

  /** Resolves once the key is in the store. */
  static async open(context: RegistrationContext, wanted: Wanted): Promise<Registration> {
    const registration = new Registration(context, wanted);
    await Promise.race([registration.#listed.promise, registration.#keeping]);
    if (!registration.#wasListed) throw registration.#scope.signal.reason;
    return registration;
  }

  private constructor(context: RegistrationContext, wanted: Wanted) {
    this.key = wanted.key;
    this.#context = context;
    this.#value = copyOf(wanted.value);
    this.#ttl = wanted.ttl ?? TTL_SECONDS_DEFAULT;
    const signals = [context.closed, wanted.signal, this.#closing.signal];
    this.#scope = new RequestScope(context.timers, Infinity, signals);
    this.#keeping = this.#keep();
  }

  /**
   * Revokes the lease, which deletes the key. If the store is unreachable, the key expires instead.
   *
   * @example
   * ```ts
   * import type { ConnectedClient } from "@raftkv/client";
   * declare const kv: ConnectedClient;
   * const registration = await kv.register("services/api/a", "http://10.0.0.1:8080");
   * await registration.close();
   * ```
   */
  close(): Promise<void> {
    this.#closing.abort();
    return this.#keeping;
  }

  /** Closes the registration, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Keeps the key until the end. Rejects only with a lasting failure before the first write. */
  async #keep(): Promise<void> {
    const { timers, random } = this.#context;
    const { signal } = this.#scope;
    try {
      for (let attempts = 1; !signal.aborted; attempts++) {
        const startMs = timers.nowMs();
        try {
          await this.#round(await this.#liveLease());
        } catch (error) {
          if (signal.aborted) return;
          this.#onFailure(error);
        }
        // A lasting failure, or a fight with another writer, costs a constant.
        if (timers.nowMs() - startMs >= AT_REST_MS) attempts = 0;
        else await this.#scope.sleep(backoffMs(attempts, random())).catch(() => {});
      }
    } finally {
      this.#scope.dispose();
      await this.#revoke();
    }
  }

  #onFailure(error: unknown): void {
    const known = error instanceof KvError ? error : null;
    if (known?.code === "lease_not_found") return this.#lease?.end(error);
    // The next round reads the change that came first.
    if (known?.code === "precondition_failed") return;
    const mayPass = known !== null &&
      (known.retryable || known.outcome === "unknown" || known.code === "session_expired");
    if (!mayPass && !this.#wasListed) throw error;
    this.#context.report(error as Error);
  }

  /** Returns the present lease, or a new one if the store has ended it. */
  async #liveLease(): Promise<KeepAlive> {
    const { leases, places, endpoints } = this.#context;
    const last = this.#lease;
    if (last?.signal.aborted === false) return last;
    const { signal } = this.#scope;
    const term = await leases.grantWithoutKeepAlive({
      ttl: this.#ttl,
      signal,
      timeoutMs: Infinity,
    });
    if (last?.term.storeLost?.aborted) this.#written = null;
    this.#generation = endpoints.stores.generation;
    const context = leases.contextOf(term);
    // Without a time limit, a renewal would wait for one silent node for half of a usual lease.
    const timeoutMs = Math.max(RENEWAL_MS_MIN, term.ttl * 500);
    const renew: typeof context.renew = (options) => context.renew({ ...options, timeoutMs });
    // During an outage no time passes at the store.
    const lease = new KeepAlive(term, { ...context, renew }, { expiresLocally: false });
    places.add(term.id);
    // At once, because the next store may give the id to another lease.
    onAbort(lease.signal, () => places.delete(term.id));
    return this.#lease = lease;
  }

  /**
   * Reads the key, corrects it, and waits until somebody else changes it or the lease ends. The next round
   * reads it again, so a burst of changes costs one correction.
   */
  async #round(lease: KeepAlive): Promise<void> {
    const signals = [this.#scope.signal, lease.signal];
    const scope = new RequestScope(this.#context.timers, Infinity, signals);
    const { signal } = scope;
    try {
      for await (const event of follow(this.#context, { key: this.key, initial: true, signal })) {
        if (event.type === "reset") {
          await this.#correct(event.entries[0] ?? null, { lease, signal });
        } else if (event.revision !== this.#written?.modRevision || event.type !== "put") return;
      }
    } finally {
      scope.dispose();
    }
  }

  async #correct(
    found: StoredEntry | null,
    { lease, signal }: { readonly lease: KeepAlive; readonly signal: AbortSignal },
  ): Promise<void> {
    const { kv, report, endpoints: { stores: { generation } } } = this.#context;
    const { term } = lease;
    const hasLease = found?.lease === term.id;
    const isCreator = found !== null && found.createRevision === this.#written?.createRevision;
    // A restored store may have another lease with this id. Only the key shows that it is the same.
    if (generation !== this.#generation && !(hasLease && isCreator)) throw unprovenError();
    this.#generation = generation;
    if (hasLease && found?.modRevision === this.#written?.modRevision) return;
    // The lease also proves a write whose outcome was unknown.
    if (found !== null && !hasLease && !isCreator) return report(takenError(this.key));
    const ifUnchanged = found && { modRevision: found.modRevision };
    const request = inStoreOf(term, { signal, timeoutMs: Infinity });
    const options = { ...request, ifUnchanged, lease: term.id };
    const { createRevision, revision } = await kv.put(this.key, this.#value, options);
    this.#written = { createRevision, modRevision: revision };
    this.#wasListed = true;
    this.#listed.resolve();
  }

  async #revoke(): Promise<void> {
    const lease = this.#lease;
    // A client that closes has ended the lease, and revokes it as one of its places.
    if (lease === null || lease.signal.aborted) return;
    const { revoke } = this.#context.leases.contextOf(lease.term);
    await revoke({ timeoutMs: WITHDRAW_MS_MAX }).catch(() => {});
    lease.end(new DOMException("The registration is closed", "AbortError"));
  }
}

/** Returns a value that later changes by the program do not affect. */
function copyOf(value: Value): RawValue {
  const fields = valueFields(value);
  return fields.value instanceof RawValue ? fields.value : rawOf(fields);
}

function unprovenError(): KvError {
  const detail = { code: "lease_not_found", retryable: true, outcome: "not_applied" } as const;
  return new KvError("Cannot keep the lease: It is one of a former store", detail);
}

function takenError(key: string): KvError {
  const message = `Cannot register ${JSON.stringify(key)} until it is deleted or expires: ` +
    "Somebody else has created it";
  return new KvError(message, {
    code: "precondition_failed",
    retryable: true,
    outcome: "not_applied",
  });
}
