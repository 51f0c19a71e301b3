/**
 * Checks the answers that clients of a key-value store received: whether one order of all
 * operations, in keeping with real time, explains every answer, every watch and every lease. It
 * needs no simulator, only a recorded history.
 *
 * @module
 */

export * from "./check_history.ts";
export { describeOperation, describeRequest, describeResult } from "./describe.ts";
export type { SystemClocks } from "./deadlines.ts";
export * from "./finding.ts";
export * from "./journal.ts";
export * from "./kv_operation.ts";
export { LEASE_LATE_MS_MAX, type TrueTime } from "./leases.ts";
export * from "./linearizability.ts";
export type { FencedWrite, LockHolding } from "./locks.ts";
export * from "./operation.ts";
export * from "./recorder.ts";
export type { ReferenceExpiry } from "./model_results.ts";
export type { ConservedTotal } from "./bank.ts";
export { timelinePage } from "./timeline.ts";
export type { WatchedMessage, WatchRecord } from "./watch.ts";
export * from "./deprecated.ts";
