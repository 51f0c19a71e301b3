// The methods of the client that browse the store and operate the cluster.

import type { Json, OperationName, RequestOf, ResponseOf, TypeOf } from "@raftkv/core/api";
import {
  applyRollback,
  type BulkOptions,
  deletePrefix,
  planRollback,
  type PrefixDeleted,
  type RollbackOptions,
  type RollbackPlan,
  type RollbackResult,
  type Send,
} from "./bulk/mod.ts";
import type { ClusterMethods } from "./cluster.ts";
import { type Call, callOf, isWrite } from "./wire/operation.ts";
import { requireWholeBackup } from "./wire/whole_backup.ts";
import type { Requester } from "./request/requester.ts";
import type { Elected, Kv } from "./kv.ts";
import type { Claim, LockOptions } from "./lease/claim.ts";
import type { RegisterOptions, Registration } from "./lease/registration.ts";
import type { Storable } from "./txn/value.ts";
import type { Mirror, MirrorOptions } from "./watch/mirror.ts";
import { REQUEST_OPTIONS, type RequestOptions } from "./request_options.ts";
import { checkOptionNames, type OptionNames } from "./option_names.ts";
import { operationFieldsOf } from "./operation_options.ts";
import type { Selection } from "./txn/selection.ts";

/** The options of a client method: the operation's request fields, plus {@linkcode RequestOptions}. */
export type OptionsOf<Name extends OperationName> =
  & Omit<RequestOf<Name>, "timeout" | "explain" | "idempotencyKey">
  & Pick<Selection, keyof RequestOf<Name> & keyof Selection>
  & RequestOptions;

/**
 * A {@linkcode Kv} that also browses the store and operates its nodes.
 *
 * A method that reports on one node, such as `metrics`, asks any node that responds. To choose the
 * node, connect with its URL alone and `discover: false`.
 */
export interface Client extends Kv {
  /**
   * Takes a lock if it is free, and returns null if another client holds it. It also returns null
   * if this client holds it, or if anybody is waiting for it. `timeoutMs` limits each request.
   * Otherwise it is like {@linkcode Kv.lock}.
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * await using lock = await kv.tryLock("nightly-report");
   * if (lock === null) console.log("Another process writes the report");
   * ```
   */
  tryLock(name: string, options?: LockOptions): Promise<Claim | null>;

  /**
   * Waits for a lock, runs `work`, and releases the lock. It waits like {@linkcode Kv.lock}. If the
   * client is closed while `work` runs, the lock is left to expire, and the call rejects.
   *
   * @throws {ClaimLostError} after `work` has returned, unless the store confirms that the lock was
   *   held until then
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * const token = await kv.withLock("nightly-report", (lock) => lock.token);
   * ```
   */
  withLock<T>(
    name: string,
    work: (lock: Claim) => T | Promise<T>,
    options?: LockOptions,
  ): Promise<T>;

  /**
   * Yields the leader of an election, or null if there is none: first the current one, then each
   * change of the leader or its value. It continues through outages, like {@linkcode Kv.watch}.
   * After a compaction it skips the leaders that came and went meanwhile.
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * for await (const leader of kv.observe("scheduler")) console.log(leader?.value);
   * ```
   */
  observe<T = Json>(
    name: string,
    options?: { readonly signal?: AbortSignal },
  ): AsyncGenerator<Elected<T> | null, void, undefined>;

  /**
   * Lists the keys and folders directly below a prefix, without values.
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * const { folders, items } = await kv.folder({ prefix: "db/" });
   * ```
   * @returns The fields of {@linkcode FolderAnswer}.
   */
  folder(options?: OptionsOf<"folder">): Promise<ResponseOf<"folder">>;

  /**
   * Returns the size of a prefix, and the largest keys and folders directly below it.
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * const { memoryBytes, folders } = await kv.sizes({ limit: 10 });
   * ```
   * @returns The fields of {@linkcode SizesAnswer}.
   */
  sizes(options?: OptionsOf<"sizes">): Promise<ResponseOf<"sizes">>;

  /**
   * Lists the keys below a prefix that contain a string, either in the part of the key after the
   * prefix or in the value. Values are searched only with `values: true`.
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * const { items } = await kv.search({ contains: "postgres", values: true });
   * ```
   * @returns The fields of {@linkcode SearchAnswer}.
   */
  search(options: OptionsOf<"search">): Promise<ResponseOf<"search">>;

  /**
   * Lists the revisions that changed keys below a prefix, newest first.
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * const { revisions } = await kv.changes({ prefix: "db/", limit: 10 });
   * ```
   * @returns The fields of {@linkcode ChangesAnswer}.
   */
  changes(options?: OptionsOf<"changes">): Promise<ResponseOf<"changes">>;

  /**
   * Lists the keys below a prefix that differ between two revisions.
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * const { changes, count } = await kv.diff({ prefix: "db/", from: 1 });
   * ```
   * @returns The fields of {@linkcode DiffAnswer}.
   */
  diff(options: OptionsOf<"diff">): Promise<ResponseOf<"diff">>;

  /**
   * Reads a page of a range without its values.
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * const { items, cursor } = await kv.listKeys({ prefix: "db/" });
   * ```
   * @returns The fields of {@linkcode KeysAnswer}.
   */
  listKeys(
    options?: Omit<OptionsOf<"range">, "keysOnly" | "countOnly">,
  ): Promise<TypeOf<"KeyPage">>;

  /**
   * Lists the writes and deletions of one key, newest first, with their times and values.
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * const { versions } = await kv.history({ key: "db/host" });
   * ```
   * @returns The fields of {@linkcode HistoryAnswer}.
   */
  history(options: OptionsOf<"history">): Promise<ResponseOf<"history">>;

  /**
   * Returns the revision that was current at `timeMs`, or `agoMs` before now. Rejects with `compacted`
   * if the history begins later.
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * await kv.put("db/port", 5432);
   * const { revision } = await kv.revisionAt({ timeMs: Date.now() });
   * ```
   * @returns The fields of {@linkcode RevisionAtAnswer}.
   */
  revisionAt(options: OptionsOf<"revisionAt">): Promise<ResponseOf<"revisionAt">>;

  /**
   * Finds the writes that bring a prefix back to an earlier state. It changes nothing. The plan skips
   * keys that a lease holds now, since they may be locks, unless `includeLeased` is set.
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * const { changes, skipped } = await kv.planRollback({ prefix: "db/", to: 1 });
   * ```
   */
  planRollback(options: RollbackOptions): Promise<RollbackPlan>;

  /**
   * Writes the changes of a plan as new revisions, in several transactions. It skips keys that have
   * changed since the plan.
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * const { restored } = await kv.applyRollback(await kv.planRollback({ prefix: "db/", to: 1 }));
   * ```
   */
  applyRollback(plan: RollbackPlan, options?: BulkOptions): Promise<RollbackResult>;

  /**
   * Deletes all keys with a prefix, in several transactions if they are too many for one.
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * const { deleted, batches } = await kv.deletePrefix("cache/");
   * ```
   */
  deletePrefix(prefix: string, options?: BulkOptions): Promise<PrefixDeleted>;

  /**
   * Streams the whole state as a backup file. `timeoutMs` limits the wait for its start. The stream
   * fails if the connection breaks or is silent for 30 s, the file ends early, the signal is aborted
   * or the client is closed. With `consistency: "stale"` a node needs no majority, and the file may
   * lack acknowledged writes.
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * const file = await new Response(await kv.backup()).blob();
   * ```
   */
  backup(options?: OptionsOf<"snapshot">): Promise<ReadableStream<Uint8Array>>;

  /**
   * Streams the audit log of one node as lines of JSON. It streams like {@linkcode Client.backup}.
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * console.log(await new Response(await kv.auditLog()).text());
   * ```
   */
  auditLog(options?: RequestOptions): Promise<ReadableStream<Uint8Array>>;

  /**
   * Makes one node write a snapshot to its disk, and delete the log that it no longer needs.
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * const { nodeId, sizeBytes } = await kv.takeSnapshot();
   * ```
   * @returns The fields of {@linkcode TakenSnapshotAnswer}.
   */
  takeSnapshot(options?: RequestOptions): Promise<ResponseOf<"takeSnapshot">>;

  /**
   * Raises the revision of the store, if it is lower, and then compacts all history.
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * const { revision } = await kv.raiseRevision(2);
   * ```
   * @returns The fields of {@linkcode Compacted}.
   */
  raiseRevision(revision: number, options?: RequestOptions): Promise<ResponseOf<"raiseRevision">>;

  /**
   * Returns the revisions and latest events of one node, and this client's permissions.
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * const { compactRevision, permissions } = await kv.describeNode();
   * ```
   * @returns The fields of {@linkcode NodeAnswer}.
   */
  describeNode(options?: RequestOptions): Promise<ResponseOf<"node">>;

  /**
   * Returns the rates and latencies of one node in the last five minutes.
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * const rate = (await kv.samples()).samples.at(-1)?.requestsPerSecond;
   * ```
   * @returns The fields of {@linkcode SamplesAnswer}.
   */
  samples(options?: RequestOptions): Promise<ResponseOf<"samples">>;

  /**
   * Returns the metrics of one node in the text format of Prometheus.
   *
   * @example
   * ```ts
   * declare const kv: Client;
   * console.log(await kv.metrics());
   * ```
   */
  metrics(options?: RequestOptions): Promise<string>;
}

/**
 * The client that `connect` returns. Do not implement this interface: new methods are added here,
 * so that {@linkcode Client} stays stable for programs that implement it in fakes and wrappers.
 */
export interface ConnectedClient extends Client {
  /**
   * Copies the keys below a prefix into memory, and keeps them current. It waits for the first state,
   * even through outages.
   *
   * @throws {KvError} `timeout` if it was not loaded within `timeoutMs`
   *
   * @example
   * ```ts
   * declare const kv: ConnectedClient;
   * const config = await kv.mirror("db/");
   * console.log(config.get("host"));
   * ```
   */
  mirror<T = Json>(prefix: string, options?: MirrorOptions): Promise<Mirror<T>>;

  /**
   * Keeps a key in the store until the registration or the client is closed. The call waits for the
   * first write, even through outages, and also while the key exists because somebody else created it.
   *
   * @throws {KvError} `timeout` if the key was not written within `timeoutMs`
   *
   * @example
   * ```ts
   * declare const kv: ConnectedClient;
   * await kv.register("services/api/a", { url: "http://10.0.0.1:8080" }, { ttl: 10 });
   * ```
   */
  register<T>(key: string, value: Storable<T>, options?: RegisterOptions): Promise<Registration>;

  /**
   * Returns a view in which keys, and the names of locks and elections, are relative to `NAME/`. The view
   * shares the client's connections, and ends with the client.
   *
   * @throws {TypeError} unless the name is one plain segment, and neither `deno` nor `raftkv`
   *
   * @example
   * ```ts
   * declare const kv: ConnectedClient;
   * await kv.namespace("shop").put("pageSize", 20); // the key shop/pageSize
   * ```
   */
  namespace(name: string): Namespace;

  /**
   * Returns the requests per second, connections and watches of each client of one node. Clients
   * that are not among the top 50 by any of these measures share one row.
   *
   * @example
   * ```ts
   * declare const kv: ConnectedClient;
   * const [busiest] = (await kv.clients()).clients;
   * ```
   */
  clients(options?: RequestOptions): Promise<ResponseOf<"clients">>;
}

/**
 * The key-value methods of a client, restricted to one namespace. A range without bounds covers
 * only that namespace. The plain client is assignable to this type too. Do not implement it, since
 * new methods may be added.
 */
export type Namespace = Pick<
  ConnectedClient,
  | "get"
  | "put"
  | "delete"
  | "increment"
  | "update"
  | "list"
  | "listPage"
  | "count"
  | "deleteRange"
  | "deletePrefix"
  | "txn"
  | "watch"
  | "mirror"
  | "collection"
  | "lease"
  | "adoptLease"
  | "leaseTime"
  | "register"
  | "lock"
  | "tryLock"
  | "withLock"
  | "elect"
  | "elected"
  | "observe"
>;

/** The methods that {@linkcode statelessMethods} creates. */
export type StatelessMethods =
  & Omit<
    ConnectedClient,
    keyof Kv | "tryLock" | "withLock" | "observe" | "mirror" | "register" | "namespace"
  >
  & ClusterMethods;

const STATUS_OPTIONS: OptionNames<Parameters<ClusterMethods["status"]>[0]> = {
  compare: "flag",
  ...REQUEST_OPTIONS,
};

/** Creates the client methods that only send requests, and need no leases, watches or other state. */
export function statelessMethods(requester: Requester): StatelessMethods {
  /** Creates a method that reads, and takes the operation's fields among its options. */
  const read =
    <Name extends OperationName>(op: Name, prefer?: "any") =>
    async (options: RequestOptions = {}) =>
      await requester.read(callOf(op, operationFieldsOf(op, options), prefer), options);
  const admin = async <T>(call: Call<T>, options: RequestOptions = {}) => {
    checkOptionNames(options, REQUEST_OPTIONS);
    return await requester.admin(call, options);
  };
  // The signal ends a bulk operation only between two requests, so that its outcome is known.
  const sender = ({ timeoutMs, requestId }: BulkOptions = {}): Send => (op, fields) =>
    requester[isWrite(op) ? "write" : "read"](
      callOf(op, fields),
      { timeoutMs, requestId } as RequestOptions,
    );
  return {
    listKeys: async (options = {}) => {
      const call = callOf("range", { ...operationFieldsOf("range", options), keysOnly: true });
      return await requester.read(call, options) as TypeOf<"KeyPage">;
    },
    history: read("history"),
    revisionAt: read("revisionAt"),
    planRollback: (options) => planRollback(sender(options), options),
    applyRollback: (plan, options) => applyRollback(sender(options), plan, options),
    deletePrefix: (prefix, options) => deletePrefix(sender(options), prefix, options),
    folder: read("folder"),
    sizes: read("sizes"),
    search: read("search"),
    changes: read("changes"),
    diff: read("diff"),
    members: read("members"),
    describeNode: read("node", "any"),
    samples: read("samples", "any"),
    clients: read("clients", "any"),
    status: async (options = {}) => {
      checkOptionNames(options, STATUS_OPTIONS);
      const { compare, ...request } = options;
      const compared = compare && { comparison: await read("comparison")(request) };
      return { ...await read("status", "any")(request), ...compared };
    },
    leader: read("leader", "any"),
    health: read("health", "any"),
    metrics: async (options = {}) => {
      const call = callOf("metrics", operationFieldsOf("metrics", options), "any");
      return await requester.read({ ...call, check: (body) => typeof body === "string" }, options);
    },
    backup: async (options = {}) => {
      const fields = operationFieldsOf("snapshot", options);
      return requireWholeBackup(await requester.stream({ op: "snapshot", fields }, options));
    },
    auditLog: async (options = {}) => {
      const fields = operationFieldsOf("auditLog", options);
      return await requester.stream({ op: "auditLog", fields }, options);
    },
    takeSnapshot: (options) => admin(callOf("takeSnapshot", {}, "any"), options),
    raiseRevision: async (revision, options = {}) => {
      checkOptionNames(options, REQUEST_OPTIONS);
      return await requester.idempotentWrite(callOf("raiseRevision", { revision }), options);
    },
    changeMembers: (change, options) => admin(callOf("changeMembers", { ...change }), options),
    moveLeader: (member, options) => admin(callOf("moveLeader", { member }), options),
  };
}
