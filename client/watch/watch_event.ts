// The options and events of a watch.

import type { Json } from "@raftkv/core/api";
import type { OptionNames } from "../option_names.ts";
import type { Selection } from "../txn/selection.ts";
import type { StoredEntry } from "../txn/txn_operation.ts";

/** A key was set. */
export interface PutEvent<T = Json> {
  /** Identifies the event as a write of a key. */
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
  /** Identifies the event as a deletion of a key. */
  readonly type: "delete";
  /** The revision of the change. */
  readonly revision: number;
  /** The key that was deleted. */
  readonly key: string;
  /** The previous entry, if `prevKv` is set. */
  readonly prevKv?: StoredEntry<T> | null;
}

/**
 * The current entries, which replace all earlier ones: the first event of a watch with `initial`, and
 * the next event if the revisions in between were compacted or the store was replaced.
 */
export interface ResetEvent<T = Json> {
  /** Identifies the event as a replacement of all entries. */
  readonly type: "reset";
  /** The revision of these entries. */
  readonly revision: number;
  /** The current entries of all watched keys, sorted by key. */
  readonly entries: readonly StoredEntry<T>[];
}

/** A progress event: all events up to its revision have been yielded. */
export interface BookmarkEvent {
  /** Identifies the event as a progress mark. */
  readonly type: "bookmark";
  /** The revision up to which all events have been yielded. */
  readonly revision: number;
}

/** An event of a watch. */
export type WatchEvent<T = Json> =
  | PutEvent<T>
  | DeleteEvent<T>
  | ResetEvent<T>
  | BookmarkEvent;

/** The position after which a watch resumes. Pass the last handled event, or its revision and key. */
export interface EventPlace {
  /** The event's revision. */
  readonly revision: number;
  /**
   * The event's key. A `delete` event has this field; for a `put` event, `entry` may be given instead.
   */
  readonly key?: string;
  /** The entry of a `put` event, of which only the key is used. */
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
  /** A single key to watch. It cannot be combined with `prefix`, `start` or `end`. */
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

export const WATCH_OPTIONS: OptionNames<WatchOptions> = {
  key: "selector",
  prefix: "selector",
  start: "selector",
  end: "selector",
  after: true,
  revision: true,
  initial: "flag",
  prevKv: "flag",
  only: true,
  bookmarks: "flag",
  signal: true,
};
