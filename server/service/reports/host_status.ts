// The facts about a node's machine that only the node knows. It reports them to its peers, so that
// any node can show them for all members.

import type { HostJson } from "@raftkv/core/api";
import type { ContentStatus } from "@raftkv/core/replica";
import { diskBytesMaxOf } from "../../config/disk_rule.ts";
import type { ReportSources } from "./sources.ts";

/**
 * Returns the status of the node's machine, without waiting for its disk; null if `sources.node` is
 * absent.
 */
export function hostStatusOf(sources: ReportSources): HostJson | null {
  const { service, replica: { isShortOfRoom, contents }, quota } = sources;
  const { host, monitor, guard, unsavedState } = service;
  const node = sources.node?.();
  if (node === undefined) return null;
  const { certificate, unusable, faults, isReachable, requiresTls } = node;
  const disk = monitor.disk.read(node.dataDirectory);
  const boundBytes = diskBytesMaxOf(service.stateBytes, node);
  const { medianSyncMs: syncMs, eventLoopDelayMs } = monitor.sampler;
  const { residentBytes, heapUsedBytes: heapBytes } = host.resources.usage();
  const { memoryBytes: residentBytesMax, heapBytes: heapBytesMax } = monitor.memoryLimits;
  const lacks = [
    ...guard.isEnforced ? [] : ["tokens" as const],
    ...requiresTls ? [] : ["tls" as const],
  ];
  const damagedReads = Object.values(monitor.reads).flatMap(({ damage }) => damage ?? []);
  const lacksSecret = !guard.isOpen && !guard.hasSecret && service.members().length > 1;
  return {
    timeMs: host.clock.dateMs(),
    unusable,
    faults,
    isReachable,
    shortOfRoom: isShortOfRoom,
    lacks: isReachable ? lacks : [],
    ...lacksSecret ? { lacksSecret } : {},
    process: { residentBytes, residentBytesMax, heapBytes, heapBytesMax },
    ...sources.backups?.targets,
    retention: isShortOfRoom ? { ...node.retention, bytesMax: 0 } : node.retention,
    ...certificate === null ? {} : { certificate },
    ...disk === null ? {} : { disk: { ...disk, boundBytes } },
    ...syncMs === null ? {} : { syncMs },
    ...eventLoopDelayMs === null ? {} : { eventLoopDelayMs },
    ...monitor.stalls.jsonOf({ isShortOfRoom }),
    ...damagedReads.length > 0 && { damagedReads },
    ...unsavedState === undefined ? {} : { unsavedState },
    ...quota?.isRaised ? { fittingQuotaBytes: quota.fittingBytes } : {},
    ...contentDifferenceField(contents),
  };
}

function contentDifferenceField(
  { difference, agreement }: ContentStatus,
): Pick<HostJson, "difference"> {
  if (difference === null) return {};
  const sides = difference.sides.map((members) => ({ members }));
  const agreed = agreement && { agreedRevision: agreement.revision };
  return { difference: { sides, hasMajority: difference.hasMajority, ...agreed } };
}
