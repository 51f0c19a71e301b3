// Keeps a key in the store for as long as a program runs.

import { asyncMethods, refuseSurplus } from "@raftkv/core/api";
import { checkKey, KvError, retryableError } from "../kv_error.ts";
import type { Kv } from "../kv.ts";
import { type RequestOptions, timeoutMsOf } from "../request_options.ts";
import { backoffMs } from "../time/backoff.ts";
import { onAbort, RequestScope } from "../time/request_scope.ts";
import type { StoredEntry } from "../txn/txn_operation.ts";
import type { Storable } from "../txn/value.ts";
import { type LifecycleContext, MirrorOrRegistrationLifecycle } from "../watch/lifecycle.ts";
import { watchWithReconnects } from "../watch/watcher.ts";
import { KeepAlive, withStoreLostSignal } from "./keep_alive.ts";
import type { Leases } from "./leases.ts";
import { CLEANUP_REVOKE_TIMEOUT_MS } from "./mutex.ts";
import type { LeasesToRevokeOnClose } from "./leases_to_revoke.ts";
import { RegisteredValues } from "./registered_values.ts";
import { checkOptionNames, type OptionNames } from "../option_names.ts";

/** The time to live of a registered key, and the limits of the wait for its first write. */
export interface RegisterOptions {
  /** Whole seconds for which the key stays after the program has died; 10 if not given. */
  readonly ttl?: number;
  /**
   * The longest wait for the first write, in milliseconds; no limit if not given. The client then takes up
   * to two seconds to revoke its lease.
   */
  readonly timeoutMs?: number;
  /**
   * Aborts the wait for the first write, which then rejects with the signal's reason. If it is
   * aborted after that write, it closes the registration.
   */
  readonly signal?: AbortSignal;
}

const REGISTER_OPTIONS: OptionNames<RegisterOptions> = {
  ttl: true,
  signal: true,
  timeoutMs: true,
};

const REGISTRATION_SET_OPTIONS: OptionNames<Parameters<Registration["set"]>[1]> = {
  signal: true,
  timeoutMs: true,
};

/** The parts of a client that a registration uses. */
interface RegistrationContext extends LifecycleContext {
  readonly kv: Pick<Kv, "put">;
  readonly leases: Leases;
  readonly places: LeasesToRevokeOnClose;
}

interface RegistrationRequest {
  readonly key: string;
  readonly value: unknown;
  readonly options: RegisterOptions;
}

const TTL_SECONDS_DEFAULT = 10;
/** The shortest timeout of one lease renewal, including its retries. */
const RENEWAL_TIMEOUT_MS_MIN = 5_000;
/**
 * If a round of checking and watching the key lasted this long, the next round starts without a
 * backoff.
 */
const BACKOFF_RESET_AFTER_MS = 1_000;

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
 * A registration is not a lock: a program that is cut off from the store does not learn that its
 * key has expired. An edit by somebody else detaches the key from the lease, so the key stays in
 * the store if the registration ends before it has undone that edit.
 */
export class Registration implements AsyncDisposable {
  /** The key that this registration keeps in the store. */
  readonly key: string;
  readonly #context: RegistrationContext;
  readonly #values: RegisteredValues;
  readonly #ttl: number;
  readonly #lifecycle: MirrorOrRegistrationLifecycle;
  readonly #scope: RequestScope;
  readonly #keeping: Promise<void>;
  /**
   * Aborted when there is a new value to write. That ends the current round's watch, but aborts no
   * write.
   */
  #valueChanged = new AbortController();
  #lease: KeepAlive | null = null;
  /**
   * The store generation (`StoreSelector.generation`) in which the lease is known to belong to this
   * registration.
   */
  #generation = 0;
  /**
   * The revisions of this registration's last write of the key. They stay valid in a store that was
   * restored from a backup, and are cleared if an empty store has replaced the old one.
   */
  #written: Pick<StoredEntry, "createRevision" | "modRevision"> | null = null;
  /** Whether a write after `#written`, with the current lease, had an unknown outcome. */
  #mayHaveWritten = false;

  /** Creates a registration, and resolves once its key is in the store. */
  static async open(
    context: RegistrationContext,
    wanted: RegistrationRequest,
  ): Promise<Registration> {
    checkOptionNames(wanted.options, REGISTER_OPTIONS);
    checkKey(wanted.key);
    const registration = new Registration(context, wanted);
    await Promise.race([registration.#values.newest.settled.promise, registration.#keeping]);
    if (!registration.#lifecycle.hasStarted) throw registration.#scope.signal.reason;
    return registration;
  }

  private constructor(context: RegistrationContext, wanted: RegistrationRequest) {
    this.key = wanted.key;
    this.#context = context;
    this.#values = new RegisteredValues(wanted.value);
    this.#ttl = wanted.options.ttl ?? TTL_SECONDS_DEFAULT;
    const what = `registration of ${JSON.stringify(this.key)}`;
    this.#lifecycle = new MirrorOrRegistrationLifecycle(context, {
      ...wanted.options,
      what,
      outcome: "unknown",
    });
    this.#scope = this.#lifecycle.scope;
    this.#keeping = this.#keep();
  }

  /**
   * Changes the value, while the key stays in the store. It resolves once the store has this value or a
   * newer one. A value that the store refuses changes nothing.
   *
   * @throws {KvError} `timeout` if that takes too long; the registration still writes the value later, as
   *   it does after an abort of `signal`
   *
   * @example
   * ```ts
   * import type { ConnectedClient } from "@raftkv/client";
   * declare const kv: ConnectedClient;
   * const registration = await kv.register("services/api/c", { weight: 100 });
   * await registration.set({ weight: 0 });
   * ```
   */
  async set<T>(
    value: Storable<T>,
    options: Pick<RequestOptions, "signal" | "timeoutMs"> = {},
  ): Promise<void> {
    checkOptionNames(options, REGISTRATION_SET_OPTIONS);
    const timeoutMs = timeoutMsOf(options, this.#context.timeoutMs);
    const signals = [this.#scope.signal, options.signal];
    for (const signal of signals) signal?.throwIfAborted();
    const added = this.#values.add(value);
    this.#valueChanged.abort();
    const scope = new RequestScope(this.#context.timers, timeoutMs, signals);
    try {
      await scope.waitFor(added.settled.promise, timeoutMs);
    } finally {
      added.isAbandoned = true;
      scope.dispose();
    }
    if (added.result !== "written") throw added.result ?? this.#lifecycle.timeoutOf(timeoutMs);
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
    this.#lifecycle.end(registrationClosedError());
    return this.#keeping;
  }

  /** Closes the registration, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /**
   * Keeps the key in the store until the registration ends. Rejects only for a permanent failure
   * before the first write.
   */
  async #keep(): Promise<void> {
    const { timers, random } = this.#context;
    const { signal } = this.#scope;
    try {
      for (let attempts = 1; !signal.aborted; attempts++) {
        const startMs = timers.nowMs();
        try {
          await this.#round(await this.#liveLease());
          if (this.#valueChanged.signal.aborted) {
            attempts = 0;
            continue;
          }
        } catch (error) {
          if (signal.aborted) return;
          this.#onFailure(error);
        }
        // Back off after a short round, so that a lasting failure or a competing writer causes
        // bounded load.
        if (timers.nowMs() - startMs >= BACKOFF_RESET_AFTER_MS) attempts = 0;
        else await this.#scope.sleep(backoffMs(attempts, random())).catch(() => {});
      }
    } finally {
      this.#lifecycle.end();
      await this.#revoke();
    }
  }

  #onFailure(error: unknown): void {
    const known = error instanceof KvError ? error : null;
    if (known?.code === "lease_not_found") return this.#lease?.end(error);
    // Another write came first. The next round reads it.
    if (known?.code === "precondition_failed") return;
    if (!isTransient(error) && !this.#lifecycle.hasStarted) throw error;
    this.#report(error as Error);
  }

  #report(error: Error): void {
    this.#lifecycle.failure = error;
    this.#context.report(error);
  }

  /** Returns the current lease, or grants a new one if there is none or it has ended. */
  async #liveLease(): Promise<KeepAlive> {
    const { leases, places, endpoints } = this.#context;
    const last = this.#lease;
    if (last?.signal.aborted === false) return last;
    const { signal } = this.#scope;
    const term = await leases.grantUnrenewed({
      ttl: this.#ttl,
      signal,
      timeoutMs: Infinity,
      ...this.#lifecycle.requestLimit,
    });
    if (last?.term.storeLost?.aborted) this.#written = null;
    this.#mayHaveWritten = false;
    this.#generation = endpoints.stores.generation;
    const context = leases.contextOf(term);
    // Without a time limit, a renewal would wait for one silent node for half of a usual lease.
    const timeoutMs = Math.max(RENEWAL_TIMEOUT_MS_MIN, term.ttl * 500);
    const renew: typeof context.renew = (options) => context.renew({ ...options, timeoutMs });
    // Leases do not expire during an outage, so keep renewing until the store says otherwise.
    const lease = new KeepAlive(term, { ...context, renew }, { expiresLocally: false });
    places.add(term.id);
    // Stop tracking an ended lease at once, because a replacement store may give its id to another
    // lease.
    onAbort(lease.signal, () => places.delete(term.id));
    return this.#lease = lease;
  }

  /**
   * One round of keeping the key: reads it, rewrites it if needed, and then waits until somebody
   * else changes it, the program sets a value, or the lease ends. The next round reads it again, so
   * a burst of changes costs one rewrite.
   */
  async #round(lease: KeepAlive): Promise<void> {
    const signals = [this.#scope.signal, lease.signal];
    const scope = new RequestScope(this.#context.timers, Infinity, signals);
    const { signal } = scope;
    this.#valueChanged = new AbortController();
    const context = {
      ...this.#context,
      list: this.#lifecycle.list,
      left: this.#valueChanged.signal,
    };
    try {
      for await (
        const event of watchWithReconnects(context, { key: this.key, initial: true, signal })
      ) {
        if (event.type === "reset") {
          await this.#restoreKey(event.entries[0] ?? null, { lease, signal });
        } else if (event.revision !== this.#written?.modRevision || event.type !== "put") return;
      }
    } finally {
      scope.dispose();
    }
  }

  async #restoreKey(
    found: StoredEntry | null,
    { lease, signal }: { readonly lease: KeepAlive; readonly signal: AbortSignal },
  ): Promise<void> {
    const { kv, places, endpoints: { stores: { generation } } } = this.#context;
    const { term } = lease;
    const hasLease = found?.lease === term.id;
    const isCreator = found !== null && found.createRevision === this.#written?.createRevision;
    // A restored store may have another lease with this id. Only the key shows that it is the same.
    const isUnproven = generation !== this.#generation && !(hasLease && isCreator);
    // A store without an id can be replaced unnoticed. If a key that we did not create has our
    // lease id, that id now belongs to somebody else.
    const isForeign = hasLease && !isCreator && !this.#mayHaveWritten;
    if (isUnproven || isForeign) throw replacedStoreError();
    this.#generation = generation;
    this.#lifecycle.failure = undefined;
    const value = this.#values.newest;
    const isUnchanged = hasLease && found?.modRevision === this.#written?.modRevision;
    if (isUnchanged && value.result === "written") return;
    // A key with our lease is ours, even if the write that created it had an unknown outcome.
    if (found !== null && !hasLease && !isCreator) {
      return this.#report(
        keyAlreadyExistsError(this.key, { isOwn: places.has(found.lease ?? "") }),
      );
    }
    const ifUnchanged = found && { modRevision: found.modRevision };
    const request = withStoreLostSignal(term, {
      signal,
      timeoutMs: Infinity,
      ...this.#lifecycle.requestLimit,
    });
    const options = { ...request, ifUnchanged, lease: term.id };
    try {
      const { createRevision, revision } = await kv.put(this.key, value.raw, options);
      this.#written = { createRevision, modRevision: revision };
      this.#mayHaveWritten = false;
      this.#values.onWritten(value);
      this.#lifecycle.onSuccess();
    } catch (error) {
      this.#mayHaveWritten ||= error instanceof KvError && error.outcome === "unknown";
      const isRefused = error instanceof KvError && !isTransient(error);
      if (!isRefused || !this.#values.maybeRefuse(value, error) || value.isAbandoned) throw error;
      this.#valueChanged.abort();
    }
  }

  async #revoke(): Promise<void> {
    const lease = this.#lease;
    // If the client is closing, it has stopped the renewals, and revokes the lease itself through
    // `places`.
    if (lease === null || lease.signal.aborted) return;
    const { revoke } = this.#context.leases.contextOf(lease.term);
    await revoke({ timeoutMs: CLEANUP_REVOKE_TIMEOUT_MS }).catch(() => {});
    lease.end(registrationClosedError());
  }
}

refuseSurplus(Registration.prototype, asyncMethods(2, "set"));

/** Whether an error is transient, so that a later round may succeed without anybody's intervention. */
function isTransient(error: unknown): boolean {
  if (!(error instanceof KvError)) return false;
  return error.retryable || error.outcome === "unknown" ||
    ["session_expired", "lease_not_found", "precondition_failed"].includes(error.code);
}

function registrationClosedError(): DOMException {
  return new DOMException("The registration is closed", "AbortError");
}

function replacedStoreError(): KvError {
  return retryableError("lease_not_found", "Cannot keep the lease: Its store was replaced");
}

function keyAlreadyExistsError(key: string, { isOwn }: { readonly isOwn: boolean }): KvError {
  const cause = isOwn
    ? "This client has registered it already; call set or close of that registration"
    : "Somebody else has created it";
  const message = `Cannot register ${JSON.stringify(key)} until it is deleted or expires: ${cause}`;
  return retryableError("precondition_failed", message);
}
