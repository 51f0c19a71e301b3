// The state of the key-value store in one object, so that a snapshot contains and replaces all of it.

import { AuthTable } from "./auth/auth_table.ts";
import { Arena } from "./records/arena.ts";
import { ChangeLog } from "./mvcc/change_log.ts";
import { CompactedDeletions } from "./mvcc/compacted_deletions.ts";
import { ReplicatedClock } from "./leases/clock.ts";
import { RollingHash } from "./records/rolling_hash.ts";
import { ArenaCompactor } from "./mvcc/arena_compactor.ts";
import { History } from "./mvcc/history.ts";
import { IdempotencyTable } from "./sessions/idempotency.ts";
import { type Key, KEY_FIRST } from "./records/key.ts";
import { LeaseTable } from "./leases/lease.ts";
import { RecordTable } from "./mvcc/record_table.ts";
import { RevisionTimes } from "./mvcc/revision_times.ts";
import { SessionTable } from "./sessions/session.ts";
import { STATE_VERSIONS } from "./state_version.ts";
import type { MemberQuota } from "./memory/member_quotas.ts";

/** The state after applying a prefix of the log. */
export interface KvState {
  /** The memory of current and old records. */
  readonly arena: Arena;
  /** The compaction of that memory. It does not affect results. */
  readonly compactor: ArenaCompactor;
  /** The current records. */
  readonly records: RecordTable;
  /** The old versions. */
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
  /** The quotas of the members; empty before version 3. */
  quotas: readonly MemberQuota[];
  /** The last lease id that the store chose. */
  leaseLast: number;
  /**
   * The current revision. It grows by one with each transaction. An empty store has revision 1, as in
   * etcd.
   */
  revision: number;
  /** The first readable revision, or 0 if all are readable. */
  compactRevision: number;
  /** The revision of the last compaction through etcd's API, or 0. */
  etcdCompactRevision: number;
  /** The last revision whose unreadable versions are dropped; at most `compactRevision`. */
  sweptRevision: number;
  /** The last key for which this is done at the next revision, or empty. */
  sweptKey: Key;
  /** The first revision at which a watch may resume after a compaction; infinite before version 8. */
  resumeFloor: number;
  /** The swept deletions from `resumeFloor` on. */
  deletions: CompactedDeletions;
  /** The dates of the readable revisions; empty before version 4. */
  times: RevisionTimes;
  /** The replicated time of about one revision a minute, oldest first. Compaction by age uses it. */
  marks: readonly TimeMark[];
  /** The last applied entry, or 0. */
  appliedIndex: number;
  readonly clock: ReplicatedClock;
  /** A hash of all applied entries and their results. */
  readonly digest: RollingHash;
}

/** The time of a revision. */
export interface TimeMark {
  readonly revision: number;
  /** The replicated time. */
  readonly timeMs: number;
}

/** Creates the state before the first entry. */
export function emptyState(): KvState {
  const arena = new Arena();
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
