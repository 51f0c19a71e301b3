// The options of a client and its methods.

import type { Json } from "@raftkv/core/api";
import type { TokenSource } from "./connection/access_token.ts";
import type { Fetch } from "./connection/http.ts";
import type { ClaimOptions } from "./lease/claim.ts";
import type { OperationFields } from "./wire/operation.ts";
import { REQUEST_OPTIONS, type RequestOptions } from "./request_options.ts";
import { revisionOf, type Seen } from "./txn/compare.ts";
import { type Selection, SELECTION_OPTIONS } from "./txn/selection.ts";
import type { OpenSocket } from "./connection/socket.ts";
import type { CaSource, TlsOptions } from "./runtime/tls_options.ts";
import type { Timers } from "./time/timers.ts";
import type { Storable } from "./txn/value.ts";
import type { IncrementBounds, Lifetime } from "./txn/txn_operation.ts";
import { checkOptionNames, type OptionNames } from "./option_names.ts";

/**
 * Options of {@linkcode connect}.
 *
 * ```ts
 * import { connect } from "@raftkv/client";
 *
 * const kv = connect({ endpoints: ["http://localhost:8001", "http://localhost:8002"] });
 * ```
 *
 * @typeParam Token The type of `token`. With {@linkcode TokenSource}, it may be a function.
 */
export interface ConnectOptions<Token extends TokenSource = string> {
  /**
   * Base URLs of one or more nodes. The client learns the other members from them. Give several, in
   * case one is down at the start.
   */
  readonly endpoints: readonly string[];
  /** The access token, if the cluster requires one, or a function that returns the current token. */
  readonly token?: Token | undefined;
  /**
   * Certificates for `https` endpoints, in Deno and Node. The runtime's defaults apply if not given.
   * With `ca`, an `http` endpoint beyond loopback is an error. `ca` may be a function.
   */
  readonly tls?: TlsOptions<CaSource>;
  /** Milliseconds for a request with all its retries; 10,000 if not given. */
  readonly timeoutMs?: number;
  /**
   * Whether to ask the cluster for its other members; true if not given. A member is used only
   * after it has responded, so unreachable URLs do not delay requests. In Deno, the client skips
   * members for which the program has no permission. If all endpoints are `https`, it skips members
   * with an `http` URL.
   */
  readonly discover?: boolean;
  /**
   * Replaces the global `fetch`. The client then opens no WebSockets, unless `webSocket` is given.
   */
  readonly fetch?: Fetch;
  /**
   * A `fetch` that never resends a request, which the client uses for writes over HTTP. Without it,
   * the client assumes that a custom `fetch` sends a request again when a connection breaks, as
   * those of Deno and browsers do, and so reports more outcomes as `unknown`. Node's `fetch` sends
   * once, and Deno's does if the body is a `Blob`.
   */
  readonly fetchOnce?: Fetch;
  /**
   * Opens the WebSockets that carry most requests, usually one for each node; false to use HTTP only.
   * If not given, the client uses its own WebSocket implementation in Deno and Node, and the
   * runtime's elsewhere. It falls back to HTTP if no socket can be opened.
   */
  readonly webSocket?: OpenSocket | false;
  /**
   * Called with the reason why a call has waited for three seconds, such as a refused connection, or
   * why a mirror, a registration or the renewal of a lease is retrying. Each cause is reported once,
   * and again only after it has been absent for a minute. The client ignores what the callback throws.
   * If it is not given, the client uses `console.warn`, and only for a mirror or registration that has
   * not started within `timeoutMs`, or that has a failure which waiting will not fix.
   */
  readonly onError?: (error: Error) => void;
  /** Called once when the client is closed and its last request has ended. */
  readonly onClose?: () => Promise<void>;
  /**
   * Returns random numbers in [0, 1), for the choice of nodes and retry delays; `Math.random` if
   * not given.
   */
  readonly random?: () => number;
  /** The clock and timers; the runtime's if not given. */
  readonly timers?: Timers;
}

const CONNECT_OPTIONS: OptionNames<ConnectOptions> = {
  endpoints: true,
  token: true,
  tls: true,
  timeoutMs: true,
  discover: "flag",
  fetch: true,
  fetchOnce: true,
  webSocket: true,
  onError: true,
  onClose: true,
  random: true,
  timers: true,
};

/** The options that only an embedded node and the command line pass to a client. */
const INTERNAL_CONNECT_OPTIONS = {
  direct: true,
  lookups: true,
  hasCa: true,
};

/**
 * Checks the names of the options with which a client is opened.
 *
 * @param further The names that the caller reads itself.
 * @throws {TypeError} if a name is unknown
 */
export function checkConnectOptions(
  options: object,
  further: Readonly<Record<string, true>> = {},
): void {
  // The error does not list inherited names.
  const known = Object.create(INTERNAL_CONNECT_OPTIONS);
  checkOptionNames(options, Object.assign(known, CONNECT_OPTIONS, further));
}

/** The consistency of a read, and the revision to read at. */
export interface ReadOptions extends RequestOptions {
  /**
   * `linearizable` (if not given) sees every write that was acknowledged before it began. `stale`
   * reads from any node, which may have old data.
   */
  readonly consistency?: "linearizable" | "stale";
  /** The revision to read; the latest if not given. */
  readonly revision?: number;
}

export const READ_OPTIONS: OptionNames<ReadOptions> = {
  consistency: true,
  revision: true,
  ...REQUEST_OPTIONS,
};

export const COUNT_OPTIONS: OptionNames<Selection & ReadOptions> = {
  ...SELECTION_OPTIONS,
  ...READ_OPTIONS,
};

/** The condition of a write. If it does not hold, the write rejects with `precondition_failed`. */
export interface WriteCondition {
  /**
   * Writes only if the key has not changed since this entry or result of `get`, `list`, a watch or
   * a write; null if the key must not exist. If the new value was made from the entry, unchanged
   * parts keep their form: bytes stay bytes, and long numbers keep all their digits.
   */
  readonly ifUnchanged?: Seen | null;
}

/** The options of {@linkcode Kv.put}: the key's lifetime, a condition, and the request's limits. */
export interface PutOptions extends RequestOptions, Lifetime, WriteCondition {}

export const UPDATE_OPTIONS: OptionNames<Omit<PutOptions, keyof WriteCondition>> = {
  ttl: true,
  lease: true,
  ...REQUEST_OPTIONS,
};

export const PUT_OPTIONS: OptionNames<PutOptions> = { ifUnchanged: true, ...UPDATE_OPTIONS };

/** The options of {@linkcode Kv.delete}: a condition, and the request's limits. */
export interface RemoveOptions extends RequestOptions, WriteCondition {}

export const INCREMENT_OPTIONS: OptionNames<IncrementBounds & RequestOptions> = {
  delta: true,
  min: true,
  max: true,
  ...REQUEST_OPTIONS,
};

export const DELETE_OPTIONS: OptionNames<RemoveOptions> = { ifUnchanged: true, ...REQUEST_OPTIONS };

/** The greatest number of entries in a page. */
export const PAGE_SIZE_MAX = 1_000;

/** The keys that {@linkcode Kv.list} reads, their order, and the size of its pages. */
export interface ListOptions extends ReadOptions, Selection {
  /** The greatest number of entries; no limit if not given. */
  readonly maxItems?: number;
  /**
   * The number of entries per request, from 1 to 1,000. If neither this nor `maxItems` is given,
   * `list` starts with the server's default, enlarges its pages on a fast link, and retries with a
   * small page if a large one times out. With `maxItems` alone, each page has up to 1,000 entries.
   * Choose a size if the link may turn very slow during a list.
   */
  readonly pageSize?: number;
  /** Whether to list in descending order of the keys. */
  readonly reverse?: boolean;
}

export const LIST_OPTIONS: OptionNames<ListOptions> = {
  ...COUNT_OPTIONS,
  maxItems: true,
  pageSize: true,
  reverse: "flag",
};

/** The keys that {@linkcode Kv.listPage} reads, and which page of them. */
export interface ListPageOptions extends Omit<ListOptions, "maxItems"> {
  /** The greatest number of entries in the page, from 1 to 1,000; the same as `pageSize`. */
  readonly limit?: number;
  /** The `cursor` of the previous page, to read the page after it. */
  readonly cursor?: string;
}

export const LIST_PAGE_OPTIONS: OptionNames<ListPageOptions> = {
  ...COUNT_OPTIONS,
  limit: true,
  pageSize: true,
  cursor: true,
  reverse: "flag",
};

/** The options of {@linkcode Kv.elect}: those of a lock, and the value that the leader publishes. */
export interface ElectOptions<T = Json> extends ClaimOptions {
  /** The value that the leader publishes, for example its address; null if not given. */
  readonly value?: Storable<T>;
}

/**
 * The options of {@linkcode Kv.lease}: the time to live, and the limits of the request that grants it.
 */
export interface LeaseOptions extends RequestOptions {
  /** Whole seconds that the lease lives after each renewal. */
  readonly ttl: number;
}

export const LEASE_OPTIONS: OptionNames<LeaseOptions> = { ttl: true, ...REQUEST_OPTIONS };

/** Converts a write condition into the request's `ifMatch` or `ifNoneMatch` field. */
export function conditionFields(condition: WriteCondition): OperationFields {
  if (!("ifUnchanged" in condition)) return {};
  const revision = revisionOf(condition.ifUnchanged as Seen | null);
  // As in a transaction, a missing key has revision 0.
  return revision === null || revision === 0 ? { ifNoneMatch: "*" } : { ifMatch: revision };
}

/** Picks the request fields `consistency` and `revision` out of a read's options. */
export function consistencyAndRevisionOf({ consistency, revision }: ReadOptions): OperationFields {
  return { consistency, revision };
}
