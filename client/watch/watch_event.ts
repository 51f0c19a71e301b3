// The options and events of a watch.

import type { Json } from "@raftkv/core/api";
import type { Selection } from "../txn/selection.ts";
import type { StoredEntry } from "../txn/txn_operation.ts";

/** A key was set. */
export interface PutEvent<T = Json> {
  /** The kind of event. */
  readonly type: "put";
  /** The revision of the change. All events of a revision come together. */
  readonly revision: number;
  /** The key and its new value. */
  readonly entry: StoredEntry<T>;
  /** The previous entry, if `prevKv` is set; null if there was none. */
  readonly prevKv?: StoredEntry<T> | null;
}

/** A key was deleted, or its lease ended. */
export interface DeleteEvent<T = Json> {
  /** The kind of event. */
  readonly type: "delete";
  /** The revision of the change. */
  readonly revision: number;
  /** The key. */
  readonly key: string;
  /** The previous entry, if `prevKv` is set. */
  readonly prevKv?: StoredEntry<T> | null;
}

/**
 * The current entries, which replace all earlier ones: the first event of a watch with `initial`,
 * and the next event if the revisions in between were compacted.
 */
export interface ResetEvent<T = Json> {
  /** The kind of event. */
  readonly type: "reset";
  /** The revision of these entries. */
  readonly revision: number;
  /** All watched keys, in their order. */
  readonly entries: readonly StoredEntry<T>[];
}

/** All events up to a revision have been yielded. */
export interface BookmarkEvent {
  /** The kind of event. */
  readonly type: "bookmark";
  /** The revision. */
  readonly revision: number;
}

/** An event of a watch. */
export type WatchEvent<T = Json> =
  | PutEvent<T>
  | DeleteEvent<T>
  | ResetEvent<T>
  | BookmarkEvent;

/** The position of a watch: an event, or its revision and key. */
export interface EventPlace {
  /** The event's revision. */
  readonly revision: number;
  /** The key that was deleted, or the key of any event. */
  readonly key?: string;
  /** The entry that was put. */
  readonly entry?: { readonly key: string };
}

/**
 * Options of {@linkcode Kv.watch}.
 *
 * ```ts
 * import { connect } from "@raftkv/client";
 *
 * await using kv = connect({ endpoints: ["http://localhost:8001"] });
 * for await (const event of kv.watch({ prefix: "jobs/", initial: true })) {
 *   if (event.type === "reset") break; // all current entries
 * }
 * ```
 */
export interface WatchOptions extends Selection {
  /** A single key to watch. Not together with `prefix`, `start` and `end`. */
  readonly key?: string;
  /**
   * Continues after this event, the last one that was handled. If it is null or not given, the
   * other options decide where the watch starts.
   */
  readonly after?: EventPlace | null;
  /**
   * The first revision to watch; the next one if not given. To continue between two events of one
   * revision, use {@linkcode WatchOptions.after}.
   */
  readonly revision?: number;
  /** Whether to start with the current entries, as a {@linkcode ResetEvent}. */
  readonly initial?: boolean;
  /** Whether events contain the previous entry. */
  readonly prevKv?: boolean;
  /** Yields only events of this kind. */
  readonly only?: "put" | "delete";
  /** Whether to yield bookmarks. */
  readonly bookmarks?: boolean;
  /** Ends the watch, which then throws the signal's reason. */
  readonly signal?: AbortSignal;
}
