// The state of the key-value store in one object, so that a snapshot contains and replaces all of it.

import { AuthTable } from "./auth/auth_table.ts";
import { Arena } from "./records/arena.ts";
import type { ViewRegistry } from "./records/view_registry.ts";
import { ChangeLog } from "./mvcc/change_log.ts";
import { CompactedDeletions } from "./mvcc/compacted_deletions.ts";
import { ReplicatedClock } from "./leases/clock.ts";
import { RollingHash } from "./records/rolling_hash.ts";
import { ArenaCompactor } from "./mvcc/arena_compactor.ts";
import { History } from "./mvcc/history.ts";
import { IdempotencyTable } from "./sessions/idempotency.ts";
import { type Key, KEY_FIRST } from "./records/key.ts";
import { LeaseTable } from "./leases/lease_table.ts";
import { RecordTable } from "./mvcc/record_table.ts";
import { RevisionTimes } from "./mvcc/revision_times.ts";
import { SessionTable } from "./sessions/session.ts";
import { STATE_VERSIONS } from "./state_version.ts";
import type { MemberQuota } from "./memory/member_quotas.ts";

/** The state after applying a prefix of the log. */
export interface KvState {
  /** The memory of current and old records. */
  readonly arena: Arena;
  /** Defragments the arena. It does not affect the results of commands. */
  readonly compactor: ArenaCompactor;
  /** The current records. */
  readonly records: RecordTable;
  /** The replaced and deleted versions of keys. */
  readonly history: History;
  /** The changed keys of each revision after `sweptRevision`. */
  readonly changes: ChangeLog;
  readonly sessions: SessionTable;
  readonly idempotency: IdempotencyTable;
  readonly leases: LeaseTable;
  readonly auth: AuthTable;
  /** One of {@linkcode STATE_VERSIONS}. */
  version: number;
  /** The id of the store; null until a leader has committed one, from version 6 on. */
  storeId: string | null;
  /** The memory quotas of the members; empty before version 3. */
  quotas: readonly MemberQuota[];
  /** The last lease id that the store generated. The next one is counted up from it. */
  leaseLast: number;
  /**
   * The current revision. It grows by one with each change, such as a transaction or the expiry of
   * a lease's keys. `raise_revision` and `bumpRevision` skip ahead. An empty store has revision 1,
   * as in etcd.
   */
  revision: number;
  /** The first readable revision, or 0 if all are readable. */
  compactRevision: number;
  /** The revision of the last compaction through etcd's API, or 0. */
  etcdCompactRevision: number;
  /**
   * How far the sweep has freed compacted versions: all that were replaced or deleted up to this
   * revision are gone. At most `compactRevision`.
   */
  sweptRevision: number;
  /**
   * The sweep's progress within revision `sweptRevision + 1`: the last key that it has processed
   * there, or empty if it has not begun.
   */
  sweptKey: Key;
  /**
   * The oldest revision from which a watch may resume even if that is compacted (see
   * `mvcc/resumption.ts`). Infinity before version 8.
   */
  resumeFloor: number;
  /** A summary of the deletions from `resumeFloor` on that the sweep has removed from the history. */
  deletions: CompactedDeletions;
  /** The dates of the readable revisions; empty before version 4. */
  times: RevisionTimes;
  /** The replicated time of about one revision a minute, oldest first. Compaction by age uses it. */
  marks: readonly RevisionTimeMark[];
  /** The log index of the last applied command, or 0. */
  appliedIndex: number;
  readonly clock: ReplicatedClock;
  /** A hash of all applied commands and the main numbers of their results. */
  readonly digest: RollingHash;
}

/**
 * A revision, and a replicated time at which it was the current one. Compaction by age uses these
 * marks.
 */
export interface RevisionTimeMark {
  readonly revision: number;
  readonly timeMs: number;
}

/** Creates the state before the first entry. */
export function emptyState(views?: ViewRegistry): KvState {
  const arena = new Arena(views);
  return {
    arena,
    compactor: new ArenaCompactor(),
    records: new RecordTable(arena),
    history: new History(arena),
    changes: new ChangeLog(),
    sessions: new SessionTable(),
    idempotency: new IdempotencyTable(),
    leases: new LeaseTable(),
    auth: new AuthTable(),
    version: STATE_VERSIONS.first,
    storeId: null,
    quotas: [],
    leaseLast: 0,
    revision: 1,
    compactRevision: 0,
    etcdCompactRevision: 0,
    sweptRevision: 0,
    sweptKey: KEY_FIRST,
    resumeFloor: Infinity,
    deletions: new CompactedDeletions(),
    times: new RevisionTimes(),
    marks: [],
    appliedIndex: 0,
    clock: new ReplicatedClock(),
    digest: new RollingHash(),
  };
}

/** Returns about how much memory a state really takes outside its arena. */
export function heapBytesOf(state: KvState): number {
  const { records, history, changes } = state;
  return records.heapBytes + history.indexBytes + changes.memoryBytes + tableBytesOf(state);
}

/** Returns about how much memory the tables take that have nothing to do with the arena. */
export function tableBytesOf({ sessions, idempotency, leases, auth }: KvState): number {
  return sessions.memoryBytes + idempotency.memoryBytes + leases.heapBytes + auth.memoryBytes -
    auth.authors.memoryBytes + auth.authors.heapBytes;
}
