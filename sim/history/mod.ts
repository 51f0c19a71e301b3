/**
 * Checks the responses that clients of a key-value store received. One order of all operations must
 * respect real time, and must explain every response, watch event and lease expiry.
 *
 * Record a history with `HistoryRecorder`, and pass it to `checkHistory`. The simulator does so in
 * its runs of the store, but the checks need only the history and work without a simulator.
 *
 * @module
 */

export { checkHistory, type HistoryAccount } from "./check_history.ts";
export type { SystemClocks } from "./deadlines.ts";
export { HISTORY_RULES } from "./finding.ts";
export { type AuditRecord, type JournalEntry, NOBODY } from "./journal.ts";
export {
  isWithin,
  type KvAnswer,
  type KvOperation,
  type KvRequest,
  type ReadAnswer,
  type ReadRequest,
} from "./kv_operation.ts";
export { LEASE_LATE_MS_MAX, type TrueTime } from "./leases.ts";
export { DEFAULT_LIMITS, linearize, type Model } from "./linearizability.ts";
export type { FencedWrite, LockHolding } from "./locks.ts";
export { type Moment, type Operation, type Outcome, precedes } from "./operation.ts";
export { HistoryRecorder } from "./recorder.ts";
export type { ReferenceExpiry } from "./model_results.ts";
export { timelinePage } from "./timeline.ts";
export type { WatchedMessage, WatchRecord } from "./watch.ts";
