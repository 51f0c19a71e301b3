// I52: A key with a deadline does not expire before the system clocks of a majority have reached
// the deadline. Once the clocks are right, an overdue key expires soon, and the store's date
// returns to the true date.
//
// A deadline is the absolute date at which a key of Deno KV expires. `check_history.ts` runs this
// check for simulated runs. `replay.ts` checks that the keys of one write expire together.
//
// A violation:
// 1. A key is written with a deadline in one hour.
// 2. Only the leader's clock jumps two hours ahead.
// 3. The leader deletes the key.
//
// Exceptions:
// - A key may expire up to `LEASE_LATE_MS_MAX` late. The delay counts only from the time since
//   which a quorum has been running with right clocks.
// - The store's date may be off by `STORE_DATE_ERROR_MS_MAX`. Until `LEASE_LATE_MS_MAX` after the faults
//   have ended, it may be off by any amount.

import { type Finding, HISTORY_RULES } from "./finding.ts";
import type { JournalEntry } from "./journal.ts";
import { LEASE_LATE_MS_MAX, type TrueTime } from "./leases.ts";
import type { ModelStore } from "./model_store.ts";

/** The system clocks of the nodes, which only a simulator knows. */
export interface SystemClocks {
  /** The true date at the start of the simulation, in milliseconds since 1970. */
  readonly epochMs: number;
  /**
   * Returns the latest date that the clocks of a majority had reached between the commits of two
   * entries, in milliseconds since 1970.
   */
  majorityMs(fromIndex: number, toIndex: number): number;
}

/**
 * Finds keys that expired before their deadline, or that still exist at the end, long after it. It
 * also reports if the store's date is still wrong long after the nodes' clocks became right again.
 */
export function checkKeyExpiryAndStoreDate(
  journal: readonly JournalEntry[],
  store: ModelStore,
  { time, clocks }: { readonly time: TrueTime; readonly clocks: SystemClocks },
): Finding[] {
  const faults: string[] = [];
  for (const { expiresMs, sinceIndex, index } of store.passedDeadlines) {
    const earlyMs = expiresMs - clocks.majorityMs(sinceIndex, index);
    if (earlyMs <= 0) continue;
    faults.push(
      `A key written at ${sinceIndex} went at ${index}, ${earlyMs} ms before its deadline`,
    );
  }
  const trueMs = new Map(journal.map((entry) => [entry.index, time.trueMsOf(entry)]));
  for (const { expiresMs, sinceIndex, deadlineRevision } of store.leases.values()) {
    const dueMs = Math.max(expiresMs - clocks.epochMs, trueMs.get(sinceIndex)!, time.calmSinceMs);
    if (deadlineRevision === undefined || time.endMs - dueMs <= LEASE_LATE_MS_MAX) continue;
    faults.push(`A key written at ${sinceIndex} lives ${time.endMs - dueMs} ms after it was due`);
  }
  const offMs = store.clock.dateMs - clocks.epochMs - trueMs.get(store.index)!;
  const isHealed = time.endMs - time.calmSinceMs > LEASE_LATE_MS_MAX;
  if (store.clock.isSet && isHealed && Math.abs(offMs) > STORE_DATE_ERROR_MS_MAX) {
    faults.push(`The date by which tokens expire is ${offMs} ms off, though all clocks are right`);
  }
  return faults.map((evidence) => ({ rule: HISTORY_RULES.deadline, evidence, operations: [] }));
}

/**
 * The most by which the store's date may differ from the true date. It is the sum of the age of a
 * clock report, the drift that a leader tolerates, and the margin within which the store trusts a
 * leader's timestamps.
 */
const STORE_DATE_ERROR_MS_MAX = 8_000;
