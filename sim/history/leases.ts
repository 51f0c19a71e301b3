// I28: A lease lasts at least its time to live after its last grant or renewal, and expires soon
// after that. No renewal succeeds once the lease has ended.
//
// `replay.ts` checks this by the timestamps in the log. This file checks it against true time,
// which only a simulator knows, and looks for renewals of revoked leases. `check_history.ts` runs
// these checks.
//
// A violation:
// 1. A client renews a lease of ten seconds.
// 2. The leader changes, and the new one counts from the grant instead of the renewal.
// 3. The lease expires four seconds after the renewal.
//
// Exceptions:
// - A lease may end early if the leaders' clocks have not kept pace with true time.
// - A lease may expire up to `LEASE_LATE_MS_MAX` late. The delay counts only from the time since
//   which a quorum has been running with right clocks.
// - The id of a revoked lease may be renewed once a new lease may have got that id. This holds for
//   all ids after any atomic write of Deno KV, whose result does not name the leases it created.

import type { OperationResult } from "@raftkv/core/kv";
import { type Finding, HISTORY_RULES } from "./finding.ts";
import type { JournalEntry } from "./journal.ts";
import { isRepeated } from "./kv_operation.ts";
import type { ReferenceLease } from "./model_draft.ts";
import type { ReferenceExpiry } from "./model_results.ts";
import type { ModelStore } from "./model_store.ts";

/**
 * The true times of a run's events, as opposed to the nodes' clocks. Only a simulator knows them.
 */
export interface TrueTime {
  /** Returns the true time at which the leader accepted an entry, in milliseconds. */
  readonly trueMsOf: (entry: JournalEntry) => number;
  /** Whether the leaders' clocks have kept pace with true time. If not, leases may end early. */
  readonly clocksAreRight: boolean;
  /**
   * The true time since which a quorum has been running with right clocks, in milliseconds. It is
   * Infinity if that time never came.
   */
  readonly calmSinceMs: number;
  /** The true time at which the history ends, in milliseconds. */
  readonly endMs: number;
}

/**
 * The longest time that a lease may outlive its time to live while a quorum runs, in milliseconds.
 */
export const LEASE_LATE_MS_MAX: number = 5_000;

/** Finds leases that were renewed after their revocation. It uses only the results in the log. */
export function checkNoRenewalAfterRevoke(journal: readonly JournalEntry[]): Finding[] {
  const findings: Finding[] = [];
  const revoked = new Map<number, number>();
  for (const { index, command, result, operation } of journal) {
    if (isRepeated(result)) continue;
    if (result.kind === "lease_granted") revoked.delete(result.lease);
    // A put with a time to live creates a lease for its key, which may reuse a revoked id.
    if (result.kind === "committed") {
      for (const id of leaseIdsOfPuts(result.results)) revoked.delete(id);
    }
    // An atomic write may reuse any revoked id, and its result does not say which.
    if (command.kind === "atomic_write") revoked.clear();
    if (result.kind === "lease_revoked") revoked.set(result.lease, index);
    if (result.kind !== "lease_renewed") continue;
    const since = revoked.get(result.lease);
    if (since === undefined) continue;
    findings.push({
      rule: HISTORY_RULES.lease,
      evidence: `Lease ${result.lease} was revoked at ${since} of the log and renewed at ${index}`,
      operations: operation === null ? [] : [operation],
    });
  }
  return findings;
}

function leaseIdsOfPuts(results: readonly OperationResult[]): number[] {
  return results.flatMap((result) => {
    if (result.kind === "commit") return leaseIdsOfPuts(result.results);
    return result.kind === "put" && result.lease !== undefined ? [result.lease] : [];
  });
}

/**
 * Finds leases that expired too early by true time, or that still exist at the end although they
 * are long overdue. The leases of keys with a `ttl` count too.
 */
export function checkLeaseTimes(
  journal: readonly JournalEntry[],
  store: ModelStore,
  time: TrueTime,
): Finding[] {
  const trueMs = new Map(journal.map((entry) => [entry.index, time.trueMsOf(entry)]));
  return [
    ...store.expiries.flatMap((expiry) => {
      const livedMs = trueMs.get(expiry.index)! - trueMs.get(expiry.sinceIndex)!;
      return checkNoEarlyExpiry(expiry, livedMs, time);
    }),
    ...[...store.leases.values()].flatMap((lease) => {
      if (lease.deadlineRevision !== undefined) return [];
      return checkNoLateExpiry(lease, trueMs.get(lease.sinceIndex)!, time);
    }),
  ];
}

function checkNoEarlyExpiry(
  { index, lease, ttlMs }: ReferenceExpiry,
  livedMs: number,
  { clocksAreRight }: TrueTime,
): Finding[] {
  if (!clocksAreRight || livedMs >= ttlMs) return [];
  return [{
    rule: HISTORY_RULES.lease,
    evidence: `Lease ${lease} of ${ttlMs} ms ended at ${index} of the log, ` +
      `${Math.round(livedMs)} ms after it was last renewed`,
    operations: [],
  }];
}

function checkNoLateExpiry(
  { id, ttlMs }: ReferenceLease,
  renewedMs: number,
  { calmSinceMs, endMs }: TrueTime,
): Finding[] {
  const lateMs = endMs - Math.max(renewedMs, calmSinceMs) - ttlMs;
  if (!(lateMs > LEASE_LATE_MS_MAX)) return [];
  return [{
    rule: HISTORY_RULES.lease,
    evidence: `Lease ${id} of ${ttlMs} ms still lives ${Math.round(lateMs)} ms after its ` +
      "time, though a quorum lived all the while",
    operations: [],
  }];
}
