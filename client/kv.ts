// The interface of the store, for a cluster and for a node in the same process alike.

import type {
  Compacted,
  DeleteAnswer,
  Deleted,
  GetAnswer,
  Json,
  LeaseTime,
  ListAnswer,
  PutAnswer,
} from "@raftkv/core/api";
import type { Claim, LockOptions } from "./lease/claim.ts";
import type { Collection, CollectionOptions } from "./collection/collection.ts";
import type { Lease } from "./lease/lease.ts";
import type {
  ElectOptions,
  LeaseOptions,
  ListOptions,
  ListPageOptions,
  PutOptions,
  ReadOptions,
  RemoveOptions,
  WriteCondition,
} from "./options.ts";
import type { RequestOptions } from "./request_options.ts";
import type { DeleteSelection } from "./txn/deletion.ts";
import type { Selection } from "./txn/selection.ts";
import type { StandardSchema } from "./collection/standard_schema.ts";
import type { Txn } from "./txn/txn.ts";
import type { IncrementBounds, IncrementResult, StoredEntry } from "./txn/txn_operation.ts";
import type { Storable } from "./txn/value.ts";
import type { WatchEvent, WatchOptions } from "./watch/watch_event.ts";
import type { Auth } from "./auth.ts";
import type { ClusterMethods } from "./cluster.ts";

/** The result of {@linkcode Kv.get}: the entry, and the store's revision at the time of the read. */
export interface Found<T = Json> extends Omit<GetAnswer, "value">, StoredEntry<T> {
}

/** One page of a list. */
export interface ListPage extends ListAnswer {
  /** The entries, in order. */
  readonly items: readonly StoredEntry[];
}

/** The elected leader of an election. */
export interface Elected<T = Json> {
  /** The value that the leader published with {@linkcode Kv.elect}. */
  readonly value: T;
  /** The leader's fencing token, which is greater than that of every earlier leader. */
  readonly token: number;
}

/**
 * A key-value store: a cluster, or a node in the same process.
 *
 * Requests may run concurrently. The client sends at most 64 writes at a time, with 4 MB together;
 * more wait.
 *
 * Every method rejects with a {@linkcode KvError} if it fails, with the reason of the caller's
 * signal if the caller aborts it, and with a `TypeError` for an unknown option or a value that
 * JSON cannot express. An iterator rejects at its first step. The client retries
 * writes until their outcome is known or the time is over; they are applied at most once.
 */
export interface Kv extends ClusterMethods, AsyncDisposable {
  /**
   * The base URLs that the client knows: those passed to `connect`, and those of discovered members.
   */
  readonly endpoints: readonly string[];

  /**
   * Sets a key to a JSON value, to bytes, or to the `raw` value of an entry.
   *
   * @example
   * ```ts
   * declare const kv: Kv;
   * await kv.put("session/7", { user: "ada" }, { ttl: 60 });
   * ```
   */
  put<T>(key: string, value: Storable<T>, options?: PutOptions): Promise<PutAnswer>;

  /**
   * Reads a key; null if it does not exist.
   *
   * @example
   * ```ts
   * declare const kv: Kv;
   * const host = (await kv.get("db/host"))?.value ?? "localhost";
   * ```
   */
  get<T = Json>(key: string, options?: ReadOptions): Promise<Found<T> | null>;

  /**
   * Deletes a key; `deleted` is 0 if it did not exist.
   *
   * @example
   * ```ts
   * declare const kv: Kv;
   * const { deleted } = await kv.delete("db/host");
   * ```
   */
  delete(key: string, options?: RemoveOptions): Promise<DeleteAnswer>;

  /**
   * Deletes all keys of a selection, at most 4,096, at one revision. To delete every key, pass
   * `{ all: true }`.
   *
   * @example
   * ```ts
   * declare const kv: Kv;
   * const { deleted } = await kv.deleteRange({ prefix: "session/" });
   * ```
   */
  deleteRange(selection: DeleteSelection, options?: RequestOptions): Promise<Deleted>;

  /**
   * Adds to a 64-bit counter; a key that does not exist counts as 0.
   *
   * @example
   * ```ts
   * declare const kv: Kv;
   * const { value } = await kv.increment("seats", { delta: 2, max: 100 });
   * ```
   */
  increment(key: string, options?: IncrementBounds & RequestOptions): Promise<IncrementResult>;

  /**
   * Replaces a value with the result of `change`. If another client changes the key meanwhile, it
   * reads and calls `change` again, until it succeeds or times out. `change` gets null if the key
   * does not exist. Unchanged parts of the value keep their exact bytes and digits, as described at
   * {@linkcode WriteCondition.ifUnchanged}. The key keeps its expiry, unless the options have a `ttl`
   * or a `lease`. This client's updates of one key run one at a time, but one that takes over a
   * second lets the next start.
   *
   * @example
   * ```ts
   * declare const kv: Kv;
   * await kv.update("visits", (found) => Number(found?.value ?? 0) + 1);
   * ```
   */
  update<T>(
    key: string,
    change: (found: StoredEntry | null) => Storable<T> | Promise<Storable<T>>,
    options?: Omit<PutOptions, keyof WriteCondition>,
  ): Promise<PutAnswer>;

  /**
   * Iterates over entries in the order of their keys' bytes. It reads them in pages, all at the
   * revision of the first page.
   *
   * @example
   * ```ts
   * declare const kv: Kv;
   * for await (const { key, value } of kv.list({ prefix: "db/" })) console.log(key, value);
   * ```
   */
  list<T = Json>(options?: ListOptions): AsyncGenerator<StoredEntry<T>, void, undefined>;

  /**
   * Reads one page of entries.
   *
   * @example
   * ```ts
   * declare const kv: Kv;
   * const { items, cursor } = await kv.listPage({ prefix: "db/", pageSize: 20 });
   * ```
   */
  listPage(options?: ListPageOptions): Promise<ListPage>;

  /**
   * Counts the keys of a selection.
   *
   * @example
   * ```ts
   * declare const kv: Kv;
   * const sessions = await kv.count({ prefix: "session/" });
   * ```
   */
  count(options?: Selection & ReadOptions): Promise<number>;

  /**
   * Starts a transaction.
   *
   * @example
   * ```ts
   * import { put, when } from "@raftkv/client";
   * declare const kv: Kv;
   * await kv.txn().if(when("owner").isMissing()).then(put("owner", "ada")).commit();
   * ```
   */
  txn(): Txn;

  /**
   * Watches keys for as long as the caller iterates. It reconnects after failures of nodes and
   * outages and misses no event. If the next events were compacted, or the store was restored from
   * a backup, it yields the current entries as a `reset` event instead.
   *
   * Without `initial`, `revision` or `after`, it yields every write that this client makes after
   * the call, and the writes of other clients from the time at which a node has accepted the watch.
   * With `bookmarks`, the first event marks that point.
   *
   * @example
   * ```ts
   * declare const kv: Kv;
   * for await (const event of kv.watch({ prefix: "db/", initial: true })) console.log(event);
   * ```
   */
  watch<T = Json>(options?: WatchOptions): AsyncGenerator<WatchEvent<T>, void, undefined>;

  /**
   * Grants a lease and renews it until it is revoked, disposed of, or lost.
   *
   * @example
   * ```ts
   * declare const kv: Kv;
   * await using lease = await kv.lease({ ttl: 10 });
   * await kv.put("services/api/1", "10.0.0.5:80", { lease });
   * ```
   */
  lease(options: LeaseOptions): Promise<Lease>;

  /**
   * Takes over an existing lease: renews it at once and from then on.
   *
   * @throws {KvError} `lease_not_found` if it has ended
   *
   * @example
   * ```ts
   * declare const kv: Kv;
   * await using lease = await kv.adoptLease("42");
   * ```
   */
  adoptLease(id: string, options?: RequestOptions): Promise<Lease>;

  /**
   * Returns the remaining time of a lease; null if it does not exist.
   *
   * @example
   * ```ts
   * declare const kv: Kv;
   * const secondsLeft = (await kv.leaseTime("42"))?.ttl ?? 0;
   * ```
   */
  leaseTime(id: string, options?: ReadOptions): Promise<LeaseTime | null>;

  /**
   * Iterates over the ids of all leases, in order.
   *
   * @example
   * ```ts
   * declare const kv: Kv;
   * for await (const id of kv.leases()) console.log(id);
   * ```
   */
  leases(options?: ReadOptions): AsyncGenerator<string, void, undefined>;

  /**
   * Waits for a lock, even through outages, and holds it until it is released, disposed of, or
   * lost; then its `signal` is aborted.
   *
   * The store gives the lock to one client at a time, but a paused process may not notice that it
   * lost it. Protect data with the fencing `token`, or with {@linkcode Claim.held} in a
   * transaction.
   *
   * @throws {KvError} `timeout` if it did not get the lock within `timeoutMs`
   *
   * @example
   * ```ts
   * declare const kv: Kv;
   * await using lock = await kv.lock("nightly-report", { timeoutMs: 30_000 });
   * ```
   */
  lock(name: string, options?: LockOptions): Promise<Claim>;

  /**
   * Waits to be elected, even through outages, and leads until it resigns (`release`), is disposed
   * of, or loses the leadership; then its `signal` is aborted.
   *
   * @throws {KvError} `timeout` if it was not elected within `timeoutMs`
   *
   * @example
   * ```ts
   * declare const kv: Kv;
   * await using leadership = await kv.elect("scheduler", { value: "10.0.0.5:80" });
   * ```
   */
  elect<T>(name: string, options?: ElectOptions<T>): Promise<Claim>;

  /**
   * Returns the elected leader of an election; null if there is none.
   *
   * @example
   * ```ts
   * declare const kv: Kv;
   * const address = (await kv.elected("scheduler"))?.value;
   * ```
   */
  elected<T = Json>(name: string, options?: ReadOptions): Promise<Elected<T> | null>;

  /**
   * Returns the keys under a prefix as a collection whose values a schema checks.
   *
   * @example
   * ```ts
   * import * as z from "zod";
   * declare const kv: Kv;
   * const ports = kv.collection("ports/", z.int());
   * ```
   */
  collection<Input, Output>(
    prefix: string,
    schema: StandardSchema<Input, Output>,
    options?: CollectionOptions,
  ): Collection<Input, Output>;

  /**
   * Deletes the history before a revision, which can then no longer be read or watched.
   *
   * @example
   * ```ts
   * declare const kv: Kv;
   * await kv.compact((await kv.put("db/password", "new")).revision);
   * ```
   */
  compact(revision: number, options?: RequestOptions): Promise<Compacted>;

  /** Manages tokens, roles and the audit. */
  readonly auth: Auth;

  /**
   * Closes the client. Current and later requests reject with an `AbortError`; loops over watches
   * end without an error.
   *
   * It aborts the `signal` of each held lock and leadership, and then releases them. A lock or
   * leadership is instead left to expire if a write is still pending, or one has ended with an
   * unknown outcome while it was held. Leases from `lease` and `adoptLease` are left to expire.
   *
   * @example
   * ```ts
   * declare const kv: Kv;
   * await kv.close();
   * ```
   */
  close(): Promise<void>;
}
