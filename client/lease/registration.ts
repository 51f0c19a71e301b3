// Keeps a key in the store for as long as a program runs.

import { KvError } from "../kv_error.ts";
import type { Kv } from "../kv.ts";
import { backoffMs } from "../time/backoff.ts";
import { RequestScope } from "../time/request_scope.ts";
import type { StoredEntry } from "../txn/txn_operation.ts";
import type { Value } from "../txn/value.ts";
import { follow, type WatcherContext } from "../watch/watcher.ts";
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
 * It is no lock. A program that is cut off from the store does not learn that its key has expired.
 */
export class Registration implements AsyncDisposable {
  /** The key. */
  readonly key: string;
  readonly #context: RegistrationContext;
  readonly #wanted: Wanted;
  readonly #closing = new AbortController();
  readonly #scope: RequestScope;
  readonly #listed = Promise.withResolvers<void>();
  readonly #keeping: Promise<void>;
  #wasListed = false;
  #lease: KeepAlive | null = null;
  /** The last write of the key. It counts only in the store that took it. */
  #written: Pick<StoredEntry, "createRevision" | "modRevision"> | null = null;
  /** The writes and failures since the key was last seen at rest. */
  #attempts = 0;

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
    this.#wanted = wanted;
    const signals = [context.closed, wanted.signal, this.#closing.signal];
    this.#scope = new RequestScope(context.timers, Infinity, signals);
    this.#keeping = this.#keep();
  }

  /**
   * Revokes the lease, which deletes the key. If the store is unreachable, the key expires instead.
   *
   * @example
   * ```ts
   * declare const registration: Registration;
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
    const { signal } = this.#scope;
    try {
      while (!signal.aborted) {
        try {
          await this.#pause();
          await this.#watch(await this.#liveLease());
        } catch (error) {
          if (signal.aborted) return;
          this.#onFailure(error);
        }
      }
    } finally {
      this.#scope.dispose();
      await this.#revoke();
    }
  }

  #onFailure(error: unknown): void {
    const known = error instanceof KvError ? error : null;
    if (known?.code === "lease_not_found") return this.#lease?.end(error);
    const mayPass = known !== null &&
      (known.retryable || known.outcome === "unknown" || known.code === "session_expired");
    if (!mayPass && !this.#wasListed) throw error;
    this.#context.report(error as Error);
  }

  /** Returns the present lease, or a new one if the store has ended it. */
  async #liveLease(): Promise<KeepAlive> {
    const { leases, places } = this.#context;
    const last = this.#lease;
    if (last?.signal.aborted === false) return last;
    if (last !== null) places.delete(last.term.id);
    const { ttl = TTL_SECONDS_DEFAULT } = this.#wanted;
    const { signal } = this.#scope;
    const term = await leases.grantWithoutKeepAlive({ ttl, signal, timeoutMs: Infinity });
    places.add(term.id);
    if (last?.term.storeLost?.aborted) this.#written = null;
    // During an outage no time passes at the store.
    return this.#lease = new KeepAlive(term, leases.contextOf(term), { expiresLocally: false });
  }

  /** Corrects the key after each of its changes, until the lease or the registration ends. */
  async #watch(lease: KeepAlive): Promise<void> {
    const scope = new RequestScope(this.#context.timers, Infinity, [
      this.#scope.signal,
      lease.signal,
    ]);
    const { signal } = scope;
    const options = { key: this.key, initial: true, bookmarks: true, signal };
    try {
      for await (const event of follow(this.#context, options)) {
        const isOutdated = event.revision < (this.#written?.modRevision ?? 0);
        if (event.type === "reset") {
          await this.#correct(event.entries[0] ?? null, { lease, signal });
        } else if (event.type === "bookmark") this.#attempts = 0;
        else if (!isOutdated) {
          await this.#correct(event.type === "put" ? event.entry : null, { lease, signal });
        }
      }
    } finally {
      scope.dispose();
    }
  }

  async #correct(
    found: StoredEntry | null,
    { lease: { term }, signal }: { readonly lease: KeepAlive; readonly signal: AbortSignal },
  ): Promise<void> {
    const { kv, report } = this.#context;
    if (found !== null) {
      // The lease also proves a write whose outcome was unknown.
      const hasLease = found.lease === term.id;
      if (hasLease && found.modRevision === this.#written?.modRevision) return;
      const isOwn = hasLease || found.createRevision === this.#written?.createRevision;
      if (!isOwn) return report(takenError(this.key));
    }
    await this.#pause();
    const ifUnchanged = found && { modRevision: found.modRevision };
    const request = inStoreOf(term, { signal, timeoutMs: Infinity });
    try {
      const options = { ...request, ifUnchanged, lease: term.id };
      const { createRevision, revision } = await kv.put(this.key, this.#wanted.value, options);
      this.#written = { createRevision, modRevision: revision };
      this.#wasListed = true;
      this.#listed.resolve();
    } catch (error) {
      // The watch brings the change that came first.
      if (!(error instanceof KvError) || error.code !== "precondition_failed") throw error;
    }
  }

  /** Waits longer each time, so that a lasting failure, or a fight with another writer, costs a constant. */
  async #pause(): Promise<void> {
    const attempts = this.#attempts++;
    // The first two are those before the watch and the write of a new registration.
    if (attempts >= 2) await this.#scope.sleep(backoffMs(attempts - 1, this.#context.random()));
  }

  async #revoke(): Promise<void> {
    const { leases, places, closed } = this.#context;
    const lease = this.#lease;
    // A client that closes revokes the leases of its places.
    if (lease === null || closed.aborted) return;
    lease.end(new DOMException("The registration is closed", "AbortError"));
    await leases.contextOf(lease.term).revoke({ timeoutMs: WITHDRAW_MS_MAX }).catch(() => {});
    places.delete(lease.term.id);
  }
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
