// Compares the clocks that the members have reported, so that no single clock decides a deadline.

import type { Configuration } from "../../raft/membership/configuration.ts";
import type { NodeId } from "../../raft/ids.ts";
import { type Instant, systemMsOf } from "../../raft/instant.ts";
import { quorumValue } from "../../raft/quorum.ts";
import type { ReceivedReport } from "../inputs_and_outputs.ts";
import type { QuorumTime } from "../state_machine.ts";

/** The time between two readings of a member's clock, unless a deadline is near. */
export const REPORT_INTERVAL_MS = 1_000;

/** A clock reading that is older than this is ignored. */
const CLOCK_READING_AGE_MS_MAX = 3 * REPORT_INTERVAL_MS;

/**
 * Returns the latest time that the clocks of a quorum have all reached, or null if fewer than a
 * quorum have reported recently.
 */
export function quorumTimeOf(
  reports: ReadonlyMap<NodeId, ReceivedReport>,
  { configuration, now }: { readonly configuration: Configuration; readonly now: Instant },
): QuorumTime | null {
  const timeOf = (id: NodeId) => {
    const report = reports.get(id);
    const isFresh = report !== undefined &&
      now.monotonicMs - report.receivedMs <= CLOCK_READING_AGE_MS_MAX;
    return isFresh ? report.timeMs : -Infinity;
  };
  const timeMs = quorumValue(configuration, timeOf);
  if (timeMs === -Infinity) return null;
  const revisionOf = (id: NodeId) => timeOf(id) >= timeMs ? reports.get(id)!.revision : 0;
  return { timeMs, revision: quorumValue(configuration, revisionOf) };
}

/**
 * Returns how far a member's reported time is ahead of this node's clock; negative if it is behind.
 * `sentMs` is when this node requested the report.
 */
export function skewFromOwnClockMs(
  timeMs: number,
  { sentMs, now }: { readonly sentMs: number; readonly now: Instant },
): number {
  // The member read its clock at some point during the round trip. Only the difference that this
  // cannot explain is skew.
  const aheadMs = timeMs - systemMsOf(now);
  return aheadMs > 0 ? aheadMs : Math.min(0, Math.ceil(aheadMs + now.monotonicMs - sentMs));
}
