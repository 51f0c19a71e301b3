/**
 * The facts about a node's machine that only the node knows. It reports them to its peers, so that the
 * status of any node has those of all.
 *
 * @module
 */

import type { HostJson } from "@raftkv/core/api";
import type { HostGauges } from "../monitor/monitor.ts";
import type { KvService } from "./kv_service.ts";

/** Returns the status of the node's machine, without waiting for its disk; null for a simulated node. */
export function hostStatusOf({ monitor, guard, isShortOfRoom }: KvService): HostJson | null {
  const host = monitor.host?.();
  if (host === undefined) return null;
  const { certificate, unusable, faults, isReachable, requiresTls } = host;
  const disk = monitor.disk.read(host.dataDirectory);
  const boundBytes = diskBoundBytesOf(host, monitor.store?.().sizeBytes ?? 0);
  const syncMs = monitor.sampler.medianSyncMs;
  const lacks = [
    ...guard.isEnforced ? [] : ["tokens" as const],
    ...requiresTls ? [] : ["tls" as const],
  ];
  return {
    ...{ timeMs: Date.now(), unusable, faults, isReachable, shortOfRoom: isShortOfRoom },
    lacks: isReachable ? lacks : [],
    ...certificate === null ? {} : { certificate },
    ...disk === null ? {} : { disk: { ...disk, boundBytes } },
    ...syncMs === null ? {} : { syncMs },
  };
}

/** Returns the space that log and snapshots may need: the rule of docs/deployment.md, Sizing. */
export function diskBoundBytesOf({ snapshotLogBytesMin }: HostGauges, stateBytes: number): number {
  return 5 * stateBytes + 2 * snapshotLogBytesMin + 72 * 2 ** 20;
}
