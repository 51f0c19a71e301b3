/**
 * Checks the responses that clients of a key-value store received. One order of all operations must
 * respect real time, and must explain every response, watch event and lease expiry.
 *
 * Record a history with `HistoryRecorder`, and pass it to `checkHistory`. The simulator does so in
 * its runs of the store, but the checks need only the history and work without a simulator.
 *
 * @module
 */

export {
  checkHistory,
  type HistoryAccount,
  type HistoryLimits,
  type HistoryMinimum,
  type HistoryReport,
} from "./check_history.ts";
export { describeOperation, describeRequest, describeResult } from "./describe.ts";
export type { SystemClocks } from "./deadlines.ts";
export { type Finding, HISTORY_RULES } from "./finding.ts";
export { type AuditRecord, type JournalEntry, journalOf, NOBODY } from "./journal.ts";
export {
  type AppliedAnswer,
  appliedOf,
  commandOf,
  isOneKey,
  isRepeated,
  isSame,
  isWithin,
  type KvAnswer,
  type KvOperation,
  type KvRequest,
  type ReadAnswer,
  type ReadRequest,
  revisionOf,
} from "./kv_operation.ts";
export { LEASE_LATE_MS_MAX, type TrueTime } from "./leases.ts";
export {
  type CheckResult,
  type Counterexample,
  DEFAULT_LIMITS,
  linearize,
  type Model,
  type PlaceOf,
  type SearchLimits,
  type SearchOptions,
} from "./linearizability.ts";
export type { FencedWrite, LockHolding } from "./locks.ts";
export {
  answerOf,
  endOrderOf,
  type Moment,
  type Operation,
  type Outcome,
  precedes,
} from "./operation.ts";
export { HistoryRecorder } from "./recorder.ts";
export type { ReferenceExpiry } from "./model_results.ts";
export type { ConservedTotal } from "./bank.ts";
export { timelinePage } from "./timeline.ts";
export type { WatchedMessage, WatchRecord } from "./watch.ts";

// Earlier names. Programs that use them keep working.
export {
  /** @deprecated Renamed to {@linkcode CheckResult}. */
  type CheckResult as Linearization,
} from "./linearizability.ts";
