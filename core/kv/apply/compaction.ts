// Compaction of the history. It takes effect at once, by raising `compactRevision`, which readers
// check. The memory of the unreadable versions is then freed by the sweep: a few steps with each
// applied entry, since freeing a million at once would block everything else. Both the compact
// revision and the sweep's progress are replicated state.

import type { LeaderTime } from "../../replica/state_machine.ts";
import { ChangeLog } from "../mvcc/change_log.ts";
import { CompactedDeletions } from "../mvcc/compacted_deletions.ts";
import { History } from "../mvcc/history.ts";
import { type Key, KEY_FIRST, keyAfter } from "../records/key.ts";
import { lowerBound } from "../records/tree_node.ts";
import { RevisionTimes } from "../mvcc/revision_times.ts";
import type { StoredRecord } from "../records/stored_record.ts";
import type { KvState } from "../state.ts";
import { STATE_VERSIONS } from "../state_version.ts";
import { REVISION_LIMIT_SLACK_FACTOR } from "../memory/retention_prediction.ts";
import { historyBytesMaxOf } from "../memory/quota.ts";
import { memoryUsageOf } from "../memory/usage.ts";

/**
 * How much history the store keeps. The leader compacts automatically when any of these limits is
 * exceeded.
 */
export interface RetentionPolicy {
  /** Maximum age, in milliseconds of replicated time. */
  readonly ageMsMax: number;
  /** The number of revisions to keep. The leader compacts down to it once there are 10 % more. */
  readonly revisionsMax: number;
  /**
   * Maximum memory of old versions and the change log; a quota may allow less. Above it, the older half
   * of the history is compacted. On a nearly full disk this repeats until there is space or no history.
   */
  readonly bytesMax: number;
}

/** One hour, 100,000 revisions, 256 MiB. */
export const DEFAULT_RETENTION_POLICY: RetentionPolicy = {
  ageMsMax: 3_600_000,
  revisionsMax: 100_000,
  bytesMax: 268_435_456,
};

/**
 * How many steps of freeing compacted versions (the sweep) run after each applied entry, at least.
 * Each revision and each changed key is one step. Most entries add less work than this, so the
 * sweep catches up.
 */
const SWEEP_STEPS_PER_ENTRY: number = 64;

/**
 * How many steps of the sweep run after one of the leader's own commands, such as `maintain`. They
 * take a few milliseconds.
 */
const SWEEP_STEPS_AFTER_LEADER_COMMAND: number = 1_024;

/**
 * Returns how many steps of freeing compacted versions to run after an entry. From version 3 on,
 * that is at least twice the keys that the entry changed, so the sweep cannot fall behind.
 */
export function sweepStepsAfterEntry(
  { version }: KvState,
  { isOwn, changes }: { readonly isOwn: boolean; readonly changes: number },
): number {
  const steps = isOwn ? SWEEP_STEPS_AFTER_LEADER_COMMAND : SWEEP_STEPS_PER_ENTRY;
  return version < STATE_VERSIONS.deadlines ? steps : Math.max(steps, 2 * changes);
}

/**
 * Records the date of each new revision, from version 4 on. In every version, it also adds marks of
 * the current revision and the replicated time, for compaction by age. The marks in the state are
 * at least a minute apart.
 */
export function recordRevisionTime(state: KvState): void {
  if (state.version >= STATE_VERSIONS.etcd) state.times.advance(state, state.clock.dateMs);
  const { marks, clock: { nowMs: timeMs }, revision } = state;
  const last = marks.at(-1);
  if (
    last !== undefined &&
    (timeMs - last.timeMs < REVISION_TIME_MARK_INTERVAL_MS || revision === last.revision)
  ) return;
  state.marks = [...marks, { revision, timeMs }];
}

/**
 * Records that the current revision changed `key`, and moves the version that it replaced or
 * deleted, if any, to the history.
 */
export function logChangeAndArchiveVersion(
  state: KvState,
  key: Key,
  record: StoredRecord | undefined,
): void {
  state.changes.add(state.revision, key);
  if (record === undefined) return;
  state.history.add({ record, endRevision: state.revision });
}

/** Returns the state at a later revision and without history. */
export function stateWithoutHistoryAt(state: KvState, revision: number): KvState {
  const later = {
    ...state,
    history: new History(state.arena),
    changes: new ChangeLog(),
    times: new RevisionTimes(),
    marks: [],
    revision,
    compactRevision: revision,
    sweptRevision: revision,
    sweptKey: KEY_FIRST,
  };
  raiseWatchResumeFloor(later);
  return later;
}

/** Makes all revisions before `revision` unreadable. */
export function raiseCompactRevision(state: KvState, revision: number): void {
  state.compactRevision = revision;
  state.marks = state.marks.filter((mark) => mark.revision > revision);
}

/**
 * Forbids watches to resume from any revision that is compacted by now, and clears the table of
 * compacted deletions. Every compaction calls this, except the leader's automatic one. It does
 * nothing before version 8, where no watch may resume from a compacted revision.
 */
export function raiseWatchResumeFloor(state: KvState): void {
  if (state.version < STATE_VERSIONS.resumableWatches) return;
  state.resumeFloor = state.compactRevision + 1;
  state.deletions = new CompactedDeletions();
}

/**
 * Frees the old versions that compaction has made unreadable, oldest first, in at most `stepsMax`
 * steps.
 */
export function sweepCompactedVersions(state: KvState, stepsMax: number): void {
  const { changes, history, records } = state;
  let left = stepsMax;
  while (left > 0 && state.sweptRevision < state.compactRevision) {
    const revision = state.sweptRevision + 1;
    left--;
    const keys = changes.keysAt(revision);
    for (let at = lowerBound(keys, keyAfter(state.sweptKey)); at < keys.length; at++, left--) {
      // A revision may have changed thousands of keys. The next entry continues after this one.
      if (left <= 0) return;
      const key = keys[at]!;
      // A version that this revision replaced or deleted is only visible at earlier, compacted
      // revisions.
      const ended = history.drop(key, revision);
      if (ended !== undefined && revision >= state.resumeFloor) {
        const written = history.at(key, revision) ?? records.get(key);
        if (written?.modRevision !== revision) state.deletions.add(ended, revision);
      }
      changes.onSwept(key);
      state.sweptKey = key;
    }
    changes.forget(revision);
    state.sweptRevision = revision;
    state.sweptKey = KEY_FIRST;
  }
}

/** Returns the revision to which the leader should compact now, or null. */
export function dueCompactionRevision(
  state: KvState,
  now: { readonly policy: RetentionPolicy; readonly time: LeaderTime },
): number | null {
  const { policy, time } = now;
  const { revision, compactRevision, marks, clock } = state;
  const kept = revision - compactRevision;
  const byCount = kept > policy.revisionsMax * REVISION_LIMIT_SLACK_FACTOR
    ? revision - policy.revisionsMax
    : 0;
  const oldMs = clock.at(time) - policy.ageMsMax;
  // etcd clients watch from the revision that they last read, so the events of the current revision
  // are kept even in an idle store.
  const idleMax = revision - 1;
  const byAge = Math.min(marks.findLast((mark) => mark.timeMs <= oldMs)?.revision ?? 0, idleMax);
  const usage = memoryUsageOf(state);
  const bytesMax = Math.min(policy.bytesMax, historyBytesMaxOf(usage, time.quotaBytes ?? Infinity));
  const isLarge = usage.history > bytesMax ||
    (time.isShortOfRoom === true && state.history.size > 0);
  const isSwept = state.sweptRevision === compactRevision;
  const bySize = isLarge && isSwept ? revision - Math.floor(kept / 2) : 0;
  const target = Math.max(byCount, byAge, bySize);
  return target > compactRevision ? target : null;
}

/**
 * Returns the revision before which history has used up a quarter of its retention limit, by age,
 * count or size. A client that would resume a watch from before it should be sent a newer revision,
 * before automatic compaction removes the old one.
 *
 * @param now `idleMs` is the time since the last entry.
 */
export function oldestRevisionFarFromCompaction(
  state: KvState,
  now: { readonly policy: RetentionPolicy; readonly idleMs: number; readonly quotaBytes: number },
): number {
  const { policy, idleMs, quotaBytes } = now;
  const { revision, compactRevision, sweptRevision, marks, clock } = state;
  const usage = memoryUsageOf(state);
  const bytesMax = Math.min(policy.bytesMax, historyBytesMaxOf(usage, quotaBytes));
  const revisionBytes = Math.max(1, usage.history / Math.max(1, revision - sweptRevision));
  const revisionsMax = Math.min(policy.revisionsMax, bytesMax / revisionBytes);
  const byCount = revision -
    Math.max(1, Math.floor(revisionsMax * WATCH_REFRESH_RETENTION_FRACTION));
  const oldMs = clock.nowMs + idleMs - policy.ageMsMax * WATCH_REFRESH_RETENTION_FRACTION;
  const byAge = Math.min(
    marks.findLast((mark) => mark.timeMs <= oldMs)?.revision ?? 0,
    revision - 1,
  );
  // After a compaction that an etcd client asked for, the same watches should end as they would on
  // etcd.
  const isAskedFor = state.etcdCompactRevision > compactRevision;
  return Math.max(byCount, byAge, isAskedFor ? 0 : compactRevision);
}

/** The part of a retention limit after which a quiet watch should be sent a newer revision. */
const WATCH_REFRESH_RETENTION_FRACTION = 1 / 4;
const REVISION_TIME_MARK_INTERVAL_MS = 60_000;
