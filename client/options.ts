// The options of a client and its methods.

import type { Json } from "@raftkv/core/api";
import type { TokenSource } from "./connection/access_token.ts";
import type { Fetch } from "./connection/http.ts";
import type { ClaimOptions } from "./lease/claim.ts";
import type { OperationFields } from "./wire/operation.ts";
import type { RequestOptions } from "./request_options.ts";
import { revisionOf, type Seen } from "./txn/compare.ts";
import type { Selection } from "./txn/selection.ts";
import type { OpenSocket } from "./connection/socket.ts";
import type { TlsOptions } from "./runtime/tls_options.ts";
import type { Timers } from "./time/timers.ts";
import type { Storable } from "./txn/value.ts";
import type { Lifetime } from "./txn/txn_operation.ts";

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
  /** The token, for a cluster that requires one, or a function that returns the present one. */
  readonly token?: Token | undefined;
  /** Certificates for `https` endpoints, in Deno and Node; the runtime's if not given. */
  readonly tls?: TlsOptions;
  /** Milliseconds for a request with all its retries; 10,000 if not given. */
  readonly timeoutMs?: number;
  /**
   * Whether to ask the cluster for its other members; true if not given. A member is used only
   * after it has responded, so unreachable URLs do not delay requests. In Deno, the client skips
   * members for which the program has no permission.
   */
  readonly discover?: boolean;
  /**
   * Replaces the global `fetch`. The client then opens no WebSockets, unless `webSocket` is given.
   */
  readonly fetch?: Fetch;
  /**
   * Sends the writes over HTTP, each at most once. Without it, the client assumes that a custom `fetch`
   * sends a request again when a connection breaks, as those of Deno and browsers do, and so reports
   * more outcomes as `unknown`. Node's `fetch` sends once, and Deno's does if the body is a `Blob`.
   */
  readonly fetchOnce?: Fetch;
  /**
   * Opens the WebSockets that carry all requests, one for each node; false to use HTTP only. If not
   * given, the client has its own in Deno and Node, and elsewhere uses the runtime's. It falls back to
   * HTTP if no socket can be opened.
   */
  readonly webSocket?: OpenSocket | false;
  /**
   * Called with the reason why a call has waited for three seconds, such as a refused connection, or why
   * a mirror, a registration or the renewal of a lease tries again. A cause is told once, and again only
   * after a minute without it. The client ignores what the callback throws. If it is not given, the client
   * uses `console.warn`, and only for mirrors and registrations: if one has not started within `timeoutMs`,
   * or cannot get past a failure by waiting.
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

/** Options of a read. */
export interface ReadOptions extends RequestOptions {
  /**
   * `linearizable` (if not given) sees every write that was acknowledged before it began. `stale`
   * reads from any node, which may have old data.
   */
  readonly consistency?: "linearizable" | "stale";
  /** The revision to read; the latest if not given. */
  readonly revision?: number;
}

/** The condition of a write. If it does not hold, the write rejects with `precondition_failed`. */
export interface WriteCondition {
  /**
   * Writes only if the key has not changed since this entry or result of `get`, `list`, a watch or
   * a write; null if the key must not exist. If the new value was made from the entry, unchanged
   * parts keep their form: bytes stay bytes, and long numbers keep all their digits.
   */
  readonly ifUnchanged?: Seen | null;
  /**
   * Writes only if the key's last change was at this revision; null if the key must not exist.
   * Undefined is no condition.
   *
   * @deprecated Use {@linkcode WriteCondition.ifUnchanged}: `found?.modRevision` is undefined for a
   *   key that does not exist, and the write is then unconditional.
   */
  readonly ifRevision?: number | null;
}

/** Options of {@linkcode Kv.put}. */
export interface PutOptions extends RequestOptions, Lifetime, WriteCondition {}

/** Options of {@linkcode Kv.delete}. */
export interface RemoveOptions extends RequestOptions, WriteCondition {}

/** The greatest number of entries in a page. */
export const PAGE_SIZE_MAX = 1_000;

/** Options of {@linkcode Kv.list}. */
export interface ListOptions extends ReadOptions, Selection {
  /** The greatest number of entries; no limit if not given. */
  readonly maxItems?: number;
  /**
   * The number of entries in a request, from 1 to 1,000; the server's choice if not given. `list`
   * then enlarges its pages on a fast link, and asks again for a small one if a large one times out.
   * Choose a size if the link may turn very slow during a list.
   */
  readonly pageSize?: number;
  /**
   * The same as `pageSize`.
   *
   * @deprecated Use `pageSize`, or `maxItems` to limit the number of entries.
   */
  readonly limit?: number;
  /** Whether to start at the end. */
  readonly reverse?: boolean;
}

/** Options of {@linkcode Kv.listPage}. */
export interface ListPageOptions extends Omit<ListOptions, "maxItems" | "limit"> {
  /** The greatest number of entries in the page, from 1 to 1,000; the same as `pageSize`. */
  readonly limit?: number;
  /** The `cursor` of the last page, to read the next one. */
  readonly cursor?: string;
}

/** Options of {@linkcode Kv.elect}. */
export interface ElectOptions<T = Json> extends ClaimOptions {
  /** The value that the leader publishes, for example its address; null if not given. */
  readonly value?: Storable<T>;
}

/** Options of {@linkcode Kv.lease}. */
export interface LeaseOptions extends RequestOptions {
  /** Whole seconds that the lease lives after each renewal. */
  readonly ttl: number;
}

/** Returns the fields of a condition in a request. */
export function conditionFields(condition: WriteCondition): OperationFields {
  const revision = requiredRevision(condition);
  if (revision === undefined) return {};
  // As in a transaction, a missing key has revision 0.
  return revision === null || revision === 0 ? { ifNoneMatch: "*" } : { ifMatch: revision };
}

/**
 * Returns the required revision of a key; null if it must not exist, undefined for no condition.
 */
function requiredRevision(condition: WriteCondition): number | null | undefined {
  const { ifRevision, ifUnchanged } = condition;
  if (!("ifUnchanged" in condition)) return ifRevision;
  if (ifRevision === undefined) return revisionOf(ifUnchanged as Seen | null);
  throw new TypeError("Cannot write: Use either ifUnchanged or ifRevision, not both");
}

/** Returns the fields of a read in a request. */
export function readFields({ consistency, revision }: ReadOptions): OperationFields {
  return { consistency, revision };
}
