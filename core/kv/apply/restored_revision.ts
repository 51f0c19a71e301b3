// Keeps revisions, and so fencing tokens, growing across restores and recoveries.
//
// A backup cannot tell how far the cluster went on, nor how often it has been restored before. The
// clock can: the first leader of a restored store raises the revision to the date in microseconds,
// which grows faster than any cluster writes. Until then the store serves nothing.

import type { LeaderTime } from "../../replica/state_machine.ts";
import type { KvState } from "../state.ts";

/** The revisions that are skipped where no clock helps. A restored store has at least this one. */
export const REVISION_LEAP = 1_000_000_000;

/** The revisions that stand for a date, from 2001 to 2096. Higher ones remain for leaps. */
const DATE_REVISIONS = { min: 1e15, max: 4e15 };

/**
 * Returns by how much a restore or a recovery raises a revision. A leap from a date would put the
 * revision ahead of the clock, so that the next restore could not overtake it.
 */
export function leapOfRestore(revision: number): number {
  return isDate(revision) ? 1 : REVISION_LEAP;
}

/** Whether a state comes from a restore or a recovery, and has neither an id nor a write since. */
export function isJustRestored({ storeId, revision, compactRevision }: KvState): boolean {
  return storeId === null && revision === compactRevision && revision >= REVISION_LEAP;
}

/**
 * Returns the revision to which the leader must raise a state that was just restored, or null while
 * it cannot tell. The state may already have that revision.
 */
export function revisionAfterRestore(
  { revision }: KvState,
  { quorumTime = null, hasAppliedEarlierTerms = false }: LeaderTime,
): number | null {
  // The entries of an earlier leader may show that the store has served.
  if (quorumTime === null || !hasAppliedEarlierTerms) return null;
  const date = Math.min(Math.floor(quorumTime.timeMs) * 1_000, DATE_REVISIONS.max);
  const areClocksUseless = isDate(revision) && date + REVISION_LEAP < revision;
  return areClocksUseless ? revision + REVISION_LEAP : Math.max(date, revision);
}

/**
 * Returns the number after which a restored store continues its lease ids or its log indexes, which are
 * the ids of sessions. That is the date in microseconds, as for revisions. Where the date does not
 * help, the leap depends on the new cluster's id, so that two restores of one backup still differ.
 *
 * @param last The last id in the backup.
 * @param restore `dateMs` is 0 if several hosts must each compute the same number.
 */
export function idAfterRestore(
  last: number,
  { dateMs, clusterId }: { readonly dateMs: number; readonly clusterId: string },
): number {
  const date = Math.min(dateMs * 1_000, DATE_REVISIONS.max);
  if (date > last && isDate(date)) return date;
  return last + REVISION_LEAP + Number.parseInt(clusterId.slice(0, 10), 16);
}

function isDate(revision: number): boolean {
  return revision >= DATE_REVISIONS.min && revision < DATE_REVISIONS.max;
}
