// The interface through which a node reads its store.

import type { ByteSlab } from "../../codec/byte_slab.ts";
import type { Key } from "../records/key.ts";
import type { KvRecord } from "../records/record.ts";
import type { KeyChange } from "./key_change.ts";
import type { KeyRange, LeaseTime, RangePage, RangeRequest } from "./range.ts";
import type { RevisionTimesReader } from "./revision_times.ts";
import type { KvView } from "./store_view.ts";

/** Read access to the state of the store. */
export interface KvReader {
  /** The revision of the state. */
  readonly revision: number;

  /** The first readable revision, or 0 if all are readable. */
  readonly compactRevision: number;

  /** The number of keys. */
  readonly size: number;

  /**
   * Returns the record of `key`, or undefined.
   *
   * @param revision A readable revision. Default: the current one.
   * @param slab An allocator for the copy of the value, if the caller drops the value soon. That
   *   saves an allocation.
   */
  get(key: Key, revision?: number, slab?: ByteSlab): KvRecord | undefined;

  /** Reads one page of a range. */
  range(request: RangeRequest): RangePage;

  /** Returns the number of keys in a range, without visiting each key. */
  count(range: KeyRange): number;

  /** Returns a lease with its remaining time and keys, or null if it does not exist. */
  lease(id: number): LeaseTime | null;

  /** Returns the number of keys that are attached to a lease. */
  leaseKeyCount(id: number): number;

  /** Returns at most `limit` lease ids greater than `after`, in order. */
  leaseIds(after: number, limit: number): readonly number[];

  /** The wall-clock times at which the readable revisions were written, from state version 4 on. */
  readonly times: RevisionTimesReader;

  /** Returns the last change of a key up to a revision; undefined if the history has none. */
  lastChange(key: Key, revision: number): KeyChange | undefined;

  /**
   * Null while the keys can be read. A store that has freed them, to make room for a snapshot that it
   * is restoring, has a promise that resolves once that is complete.
   */
  readonly restoring: Promise<void> | null;

  /** Opens a view of the present state, which later entries do not affect. */
  view(): KvView;
}
