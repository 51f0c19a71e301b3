// The checker of failed requests and of the lines that nodes log.

import { KvError } from "@raftkv/client";
import { LEVELS, parseReport } from "../../../cli/commands/cluster/node_report.ts";

/** Whether a correct program must expect this failure under faults, contention and compaction. */
export function isExpected(error: unknown): error is KvError {
  return error instanceof KvError && error.code !== "internal" &&
    (error.retryable || error.outcome === "unknown" ||
      ["compacted", "precondition_failed", "session_expired"].includes(error.code));
}

/** Whether a failed write certainly had no effect. */
export function isNotApplied(error: unknown): boolean {
  return error instanceof KvError && error.outcome === "not_applied";
}

/** Returns the failure of a request that got no answer, for clients with errors of their own. */
export function unanswered(reason: unknown): KvError {
  return new KvError(String(reason), { code: "timeout", retryable: true, outcome: "unknown" });
}

/** Whether a log line fails the test. No fault touches a disk, so even repaired damage is a bug. */
export function isAlarming(line: string): boolean {
  const report = parseReport(line);
  return report === null || LEVELS[report.event] === "error";
}
