// I52: No deadline passes before the system clocks of a majority have reached it. Each passes soon
// once the clocks are right, and the date of the store returns to the true date. `replay.ts` checks
// that the keys of one write expire together.
//
// A violation:
// 1. A key is written with a deadline in one hour.
// 2. Only the leader's clock jumps two hours ahead.
// 3. The leader deletes the key.
//
// Exceptions:
// - Lateness counts only from the time since which a quorum has run with right clocks, and may
//   reach `LEASE_LATE_MS_MAX`.
// - The date of the store may be off by `DATE_ERROR_MS_MAX`, and by any amount until shortly after
//   the faults.

import { type Finding, HISTORY_RULES } from "./finding.ts";
import type { JournalEntry } from "./journal.ts";
import { LEASE_LATE_MS_MAX, type TrueTime } from "./leases.ts";
import type { ModelStore } from "./model_store.ts";

/** The system clocks of the nodes, which only a simulator knows. */
export interface SystemClocks {
  /** The date at true time 0, in milliseconds since 1970. */
  readonly epochMs: number;
  /** Returns the latest date that a majority's clocks showed between the commits of two entries. */
  majorityMs(fromIndex: number, toIndex: number): number;
}

/** Finds deadlines that passed too early or too late, and a date that stayed wrong. */
export function checkDeadlines(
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
  if (store.clock.isSet && isHealed && Math.abs(offMs) > DATE_ERROR_MS_MAX) {
    faults.push(`The date by which tokens expire is ${offMs} ms off, though all clocks are right`);
  }
  return faults.map((evidence) => ({ rule: HISTORY_RULES.deadline, evidence, operations: [] }));
}

/**
 * The error that the store's date may have. It adds up the age of a clock report, the drift that a
 * leader tolerates, and the time for which it trusts its own timestamps.
 */
const DATE_ERROR_MS_MAX = 8_000;
