// The level at which a node logs each event.

import type { StepDownReason } from "@raftkv/core/raft";
import type { LogLevel } from "../config/config.ts";
import type { NodeReport } from "./reports.ts";

/** The usual log level of each event. `levelOf` has the exceptions. */
export const LEVEL_BY_EVENT: Readonly<Record<NodeReport["event"], LogLevel>> = {
  request: "debug",
  applied: "debug",
  started: "info",
  reading: "info",
  repaired: "info",
  snapshot_installed: "info",
  has_room: "info",
  joining: "info",
  joined: "info",
  catching_up: "info",
  votes: "info",
  leader_elected: "info",
  leader_lost: "info",
  peer_up: "info",
  peer_down: "info",
  has_majority: "info",
  auth_enabled: "info",
  reloaded: "info",
  stopped: "info",
  cluster_version: "info",
  clocks_agree: "info",
  contents_agree: "info",
  memory_ok: "info",
  backup_saved: "info",
  restored: "info",
  stall_ended: "info",
  stalled: "warn",
  memory_high: "warn",
  clock_skew: "warn",
  join_stalled: "warn",
  restore_waits: "warn",
  awaits_promotion: "warn",
  list_ignored: "warn",
  peer_unreachable: "warn",
  no_majority: "warn",
  awaits_founders: "warn",
  refusing: "warn",
  slow_read_ended: "warn",
  unprotected: "warn",
  not_reloaded: "warn",
  faulty_credentials: "warn",
  damaged: "error",
  read_failed: "error",
  contents_differ: "error",
  short_of_room: "error",
  memory_full: "error",
  backup_failed: "error",
  internal_error: "error",
  failed: "error",
};

/**
 * Whether a report is about a failed attempt to connect or join that also occurs in a healthy
 * start. If the failure persists, the node emits a separate warning.
 */
export function isTentativeFailure(report: NodeReport): boolean {
  return report.event === "joining" ||
    (report.event === "peer_down" && report.isTentative === true);
}

/**
 * Returns the level of a report. What also occurs in a healthy start or a planned stop is no warning.
 * If it lasts, the node emits a separate one.
 */
export function levelOf(report: NodeReport, tentativeLevel: LogLevel): LogLevel {
  if (isTentativeFailure(report)) return tentativeLevel;
  const isForced = report.event === "leader_lost" && FORCED_STEP_DOWNS.has(report.reason);
  const hasWarnings = report.event === "restored" && report.warnings.length > 0;
  return isForced || hasWarnings ? "warn" : LEVEL_BY_EVENT[report.event];
}

/** The reasons for which a leader steps down that show a fault. */
const FORCED_STEP_DOWNS: ReadonlySet<string | undefined> = new Set<StepDownReason>(
  ["no_quorum", "slow_disk", "stalled_disk", "corrupt_log"],
);
