// A copy of a prefix in memory, which a watch keeps current.

import { type Json, refuseSurplus, syncMethods } from "@raftkv/core/api";
import { compareKeys } from "../bulk/key_order.ts";
import { SchemaError } from "../collection/standard_schema.ts";
import { checkOptionNames, type OptionNames } from "../option_names.ts";
import { backoffMs } from "../time/backoff.ts";
import { onAbort, type RequestScope } from "../time/request_scope.ts";
import type { StoredEntry } from "../txn/txn_operation.ts";
import { type LifecycleContext, MirrorOrRegistrationLifecycle } from "./lifecycle.ts";
import type { WatchEvent } from "./watch_event.ts";
import { watchWithReconnects } from "./watcher.ts";

/** The limits of the wait for a mirror's first load. */
export interface MirrorOptions {
  /** The longest wait for the first state, in milliseconds; no limit if not given. */
  readonly timeoutMs?: number;
  /**
   * Aborts the wait for the first state, which then rejects with the signal's reason. If it is
   * aborted after that, it closes the mirror.
   */
  readonly signal?: AbortSignal;
}

const MIRROR_OPTIONS: OptionNames<MirrorOptions> = { timeoutMs: true, signal: true };

/**
 * An immutable snapshot of a mirror at one revision. It maps each key, without the prefix, to its
 * value, in the order of the keys.
 */
export interface MirrorState<T = Json> extends ReadonlyMap<string, T> {
  /** The revision of the store that this snapshot shows. */
  readonly revision: number;
  /** Returns the entry of a name, with its exact value and its revisions; undefined if there is none. */
  entry(name: string): StoredEntry<T> | undefined;
}

/** The prefix that a mirror copies, and how it validates the entries. */
interface MirrorSource<T> {
  readonly prefix: string;
  readonly options: MirrorOptions | undefined;
  /**
   * Validates and converts an entry. Returns null to treat its key as missing.
   *
   * @throws {SchemaError} if the mirror must not show a state with this entry
   */
  readonly convert?: (
    entry: StoredEntry,
    mirror: { readonly isLoaded: boolean },
  ) => Promise<StoredEntry<T> | null>;
}

/** Once `states()` and its consumers have run for this long, they yield to the event loop. */
const EVENT_LOOP_BLOCKING_MS_MAX = 5;

/**
 * The keys below a prefix, in memory. The mirror changes by whole revisions, so it never shows half of a
 * transaction. It keeps its state through an outage, and follows compactions and restores.
 *
 * ```ts
 * import { connect } from "@raftkv/client";
 *
 * await using kv = connect({ endpoints: ["http://localhost:8001"] });
 * await using config = await kv.mirror("shop/");
 * console.log(config.get("pageSize") ?? 20);
 * ```
 *
 * It lags behind the store, even behind the writes of its own client. Use `get` of the client for a value
 * that must be current. All readers share its values, and must not change them.
 */
export class Mirror<T = Json> implements AsyncDisposable {
  readonly #context: LifecycleContext;
  readonly #source: MirrorSource<T>;
  readonly #lifecycle: MirrorOrRegistrationLifecycle;
  readonly #scope: RequestScope;
  #entries = new Map<string, StoredEntry<T>>();
  /** The revision of the last change. */
  #revision = 0;
  /** The cached snapshot that `state` returns. Null after a change, until it is next read. */
  #state: MirrorState<T> | null = null;
  #confirmedMs = 0;
  /** The changes that readers do not see yet; null for a deletion. */
  readonly #pending = new Map<string, StoredEntry<T> | null>();
  /** Whether the pending changes replace all entries, after a `reset` event. */
  #isReset = false;
  /**
   * The errors of stored values that do not match the schema, by name. Pending changes are not
   * published while there are any.
   */
  readonly #invalid = new Map<string, SchemaError>();
  /** Resolves when the mirror next changes, finds an invalid value, or is closed. */
  #changed = Promise.withResolvers<void>();
  /** How long it took to build the last snapshot. */
  #copyMs = 0;
  /** The time that `states()` and its consumers have spent on states since the last `#pause`. */
  #busyMs = 0;
  /** The pause that all `states()` iterators share; null while none is in progress. */
  #pausing: Promise<void> | null = null;

  /** Creates a mirror, and resolves once it has loaded its first state. */
  static async open<T>(context: LifecycleContext, source: MirrorSource<T>): Promise<Mirror<T>> {
    checkOptionNames(source.options, MIRROR_OPTIONS);
    const mirror = new Mirror(context, source);
    await Promise.race([mirror.#changed.promise, mirror.#follow()]);
    mirror.#scope.signal.throwIfAborted();
    return mirror;
  }

  private constructor(context: LifecycleContext, source: MirrorSource<T>) {
    this.#context = context;
    this.#source = source;
    const what = `mirror of ${JSON.stringify(source.prefix)}`;
    this.#lifecycle = new MirrorOrRegistrationLifecycle(context, {
      ...source.options,
      what,
      outcome: "not_applied",
    });
    this.#scope = this.#lifecycle.scope;
    onAbort(this.#scope.signal, () => this.#wake());
  }

  /**
   * Returns the value of a name, without a request; undefined if there is none.
   *
   * @example
   * ```ts
   * import type { ConnectedClient } from "@raftkv/client";
   * declare const kv: ConnectedClient;
   * const config = await kv.mirror("shop/");
   * const pageSize = config.get("pageSize") ?? 20;
   * ```
   */
  get(name: string): T | undefined {
    return this.#entries.get(name)?.value;
  }

  /** An immutable snapshot of the current state. The first read after a change copies all entries. */
  get state(): MirrorState<T> {
    return this.#state ??= this.#copy();
  }

  /**
   * The milliseconds since a node with a leader last confirmed that the mirror is current. That happens
   * every five seconds, so a much higher age means an outage, a refused token or an invalid value.
   */
  get ageMs(): number {
    return this.#context.timers.nowMs() - this.#confirmedMs;
  }

  /**
   * Yields the present state, and then each new one, until the mirror is closed. It skips to the newest
   * state if changes come faster than they are copied and read.
   *
   * @throws {SchemaError} while a value of a collection without `onInvalid` does not match its schema
   *
   * @example
   * ```ts
   * import type { ConnectedClient } from "@raftkv/client";
   * declare const kv: ConnectedClient;
   * const config = await kv.mirror("shop/");
   * for await (const state of config.states()) console.log(Object.fromEntries(state));
   * ```
   */
  async *states(): AsyncGenerator<MirrorState<T>, void, undefined> {
    const { timers } = this.#context;
    for (let last; !this.#scope.signal.aborted;) {
      this.#throwIfInvalid();
      if (this.#busyMs > EVENT_LOOP_BLOCKING_MS_MAX) await (this.#pausing ??= this.#pause());
      else if (last === this.#state) await this.#changed.promise;
      else {
        const startMs = timers.nowMs();
        yield last = this.state;
        this.#busyMs += timers.nowMs() - startMs;
      }
    }
  }

  /**
   * Ends the watch. The mirror keeps its last state. Closing the client does the same.
   *
   * @example
   * ```ts
   * import type { ConnectedClient } from "@raftkv/client";
   * declare const kv: ConnectedClient;
   * const config = await kv.mirror("shop/");
   * await config.close();
   * ```
   */
  close(): Promise<void> {
    this.#lifecycle.end();
    // Do not wait for the watch to end: it may be waiting for a collection's callback that called
    // `close`.
    return Promise.resolve();
  }

  /** Closes the mirror, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /**
   * Applies watch events until the mirror is closed. A permanent failure before the first load
   * closes it. All other failures are retried.
   */
  async #follow(): Promise<void> {
    const { random, report } = this.#context;
    const { signal } = this.#scope;
    const node = { hasLeader: false };
    const context = { ...this.#context, list: this.#lifecycle.list, marksRevisions: true, node };
    const options = { prefix: this.#source.prefix, initial: true, bookmarks: true, signal };
    for (let attempts = 1; !signal.aborted; attempts++) {
      try {
        for await (const event of watchWithReconnects(context, options)) {
          await this.#onEvent(event, node);
          if (event.type === "bookmark") attempts = 1;
        }
      } catch (error) {
        if (signal.aborted) return;
        if (!this.#lifecycle.hasStarted) return this.#lifecycle.end(error);
        // A refused token may be replaced, and a role may be corrected.
        report(error as Error);
        await this.#scope.sleep(backoffMs(attempts, random())).catch(() => {});
      }
    }
  }

  async #onEvent(event: WatchEvent, node: { readonly hasLeader: boolean }): Promise<void> {
    if (event.type === "put") return await this.#stage(event.entry.key, event.entry);
    if (event.type === "delete") return await this.#stage(event.key, null);
    if (event.type === "reset") {
      this.#pending.clear();
      this.#invalid.clear();
      this.#isReset = true;
      for (const entry of event.entries) await this.#stage(entry.key, entry);
    }
    // A reset comes from a linearizable read.
    this.#publish(event.revision, { isConfirmed: event.type === "reset" || node.hasLeader });
  }

  async #stage(key: string, entry: StoredEntry | null): Promise<void> {
    this.#scope.signal.throwIfAborted();
    const { prefix, convert = (entry: StoredEntry) => entry as StoredEntry<T> } = this.#source;
    const name = key.slice(prefix.length);
    const isLoaded = this.#lifecycle.hasStarted;
    try {
      const typed = entry && await convert(entry, { isLoaded });
      // Keys that come and go must not pile up behind an invalid value.
      if (typed === null && !this.#entries.has(name)) this.#pending.delete(name);
      else this.#pending.set(name, typed);
      this.#invalid.delete(name);
    } catch (error) {
      if (!(error instanceof SchemaError) || !isLoaded) throw error;
      this.#invalid.set(name, error);
      this.#context.report(error);
    }
  }

  /**
   * Applies the pending changes, which complete a revision, so that readers see them. Does not
   * apply them while any value is invalid.
   */
  #publish(revision: number, { isConfirmed }: { readonly isConfirmed: boolean }): void {
    this.#scope.signal.throwIfAborted();
    if (this.#invalid.size > 0) return this.#wake();
    this.#lifecycle.onSuccess();
    if (isConfirmed) this.#confirmedMs = this.#context.timers.nowMs();
    if (!this.#isReset && this.#pending.size === 0) return;
    if (this.#isReset) this.#entries = new Map();
    for (const [name, entry] of this.#pending) {
      if (entry === null) this.#entries.delete(name);
      else this.#entries.set(name, entry);
    }
    this.#pending.clear();
    this.#isReset = false;
    this.#revision = revision;
    this.#state = null;
    this.#wake();
  }

  #wake(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers<void>();
  }

  /**
   * Yields to the event loop for as long as the last snapshot took. Queued changes arrive in
   * microtasks, so only a timer lets the rest of the program run.
   */
  async #pause(): Promise<void> {
    await this.#scope.sleep(this.#copyMs).catch(() => {});
    this.#busyMs = 0;
    this.#pausing = null;
  }

  #throwIfInvalid(): void {
    for (const error of this.#invalid.values()) throw error;
  }

  #copy(): MirrorState<T> {
    const { timers } = this.#context;
    const startMs = timers.nowMs();
    const sorted = [...this.#entries].sort(([a], [b]) => compareKeys(a, b));
    // The next sort then only has to place the new names.
    this.#entries = new Map(sorted);
    const entries = new Map(sorted);
    const values = new Map(sorted.map(([name, { value }]) => [name, value]));
    this.#copyMs = timers.nowMs() - startMs;
    const own = { entry: (name: string) => entries.get(name) };
    return Object.defineProperties(values, {
      revision: { value: this.#revision },
      entry: { value: refuseSurplus(own, syncMethods(1, "entry")).entry },
    }) as unknown as MirrorState<T>;
  }
}

refuseSurplus<Mirror>(Mirror.prototype, { ...syncMethods(0, "states"), ...syncMethods(1, "get") });
