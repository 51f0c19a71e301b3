// The wall-clock time as a node has checked it against its majority, for tokens, schedules and backups.

import { CLOCK_SKEW_MS_MAX } from "@raftkv/core/api";
import { type Configuration, type NodeId, quorumValue } from "@raftkv/core/raft";
import type { ReceivedReport } from "@raftkv/core/replica";
import type { Clock } from "../host/host.ts";

/** The members of a cluster, and the clock readings that they have reported. */
interface MemberClocks {
  readonly configuration: Configuration;
  readonly reports: ReadonlyMap<NodeId, Pick<ReceivedReport, "timeMs" | "receivedMs" | "skewMs">>;
}

/**
 * Returns the node's own wall-clock time, unless the clocks of a quorum are all ahead of it, or all
 * behind it, by more than `CLOCK_SKEW_MS_MAX`. Then it returns the closest time of that quorum.
 */
export function ownDateUnlessOutvotedMs(
  { configuration, reports }: MemberClocks,
  clock: Clock,
): number {
  const ownMs = clock.dateMs();
  const aheadMs = (id: NodeId) => {
    const report = reports.get(id);
    if (report === undefined || Math.abs(report.skewMs) <= CLOCK_SKEW_MS_MAX) return 0;
    // This node's clock may have been corrected since the report.
    return Math.round(report.timeMs + clock.nowMs() - report.receivedMs - ownMs);
  };
  if (configuration.voters.every((id) => aheadMs(id) === 0)) return ownMs;
  return ownMs + Math.max(0, quorumValue(configuration, aheadMs)) -
    Math.max(0, quorumValue(configuration, (id) => -aheadMs(id)));
}

/**
 * Returns the latest time that the clocks of a quorum have all reached; undefined until that many have
 * reported. So a clock that is ahead is never believed, also not just after a start.
 */
export function majorityDateMs(
  { id: ownId, configuration, reports }: MemberClocks & { readonly id: NodeId },
  clock: Clock,
): number | undefined {
  const dateMs = quorumValue(configuration, (id) => {
    if (id === ownId) return clock.dateMs();
    const report = reports.get(id);
    return report === undefined ? -Infinity : report.timeMs + clock.nowMs() - report.receivedMs;
  });
  return Number.isFinite(dateMs) ? Math.floor(dateMs) : undefined;
}
