/**
 * The facts about a node's machine that only the node knows, for status and metrics.
 *
 * @module
 */

import { statfs } from "node:fs/promises";
import type { ClusterStatusAnswer } from "@raftkv/core/api";
import type { HostGauges } from "../monitor/monitor.ts";
import type { KvService } from "./kv_service.ts";

type HostStatus = NonNullable<ClusterStatusAnswer["host"]>;

/** Returns the status of the node's machine; undefined for a simulated node. */
export async function hostStatusOf({ monitor, guard }: KvService): Promise<HostStatus | undefined> {
  const host = monitor.host?.();
  if (host === undefined) return undefined;
  const { certificate, unusable, faults, isReachable, requiresTls } = host;
  const disk = await diskOf(host, monitor.store?.().sizeBytes ?? 0);
  const syncMs = monitor.sampler.medianSyncMs;
  const lacks = [
    ...guard.isEnforced ? [] : ["tokens" as const],
    ...requiresTls ? [] : ["tls" as const],
  ];
  return {
    timeMs: Date.now(),
    unusable,
    faults,
    isReachable,
    lacks: isReachable ? lacks : [],
    ...certificate === null ? {} : { certificate },
    ...disk === null ? {} : { disk },
    ...syncMs === null ? {} : { syncMs },
  };
}

/** Returns the space that log and snapshots may need: the rule of docs/deployment.md, Sizing. */
export function diskBoundBytesOf({ snapshotLogBytesMin }: HostGauges, stateBytes: number): number {
  return 5 * stateBytes + 2 * snapshotLogBytesMin + 72 * 2 ** 20;
}

/** Returns the size of the files in a directory. */
export async function sizeBytesOf(directory: string | null): Promise<number> {
  let sum = 0;
  for await (const { name } of directory === null ? [] : Deno.readDir(directory)) {
    // The node may have removed the file since.
    sum += await Deno.stat(`${directory}/${name}`).then(({ size }) => size, () => 0);
  }
  return sum;
}

async function diskOf(
  host: HostGauges,
  stateBytes: number,
): Promise<NonNullable<HostStatus["disk"]> | null> {
  const { dataDirectory } = host;
  if (dataDirectory === null) return null;
  const sizes = {
    // The directory cannot be read while the process is out of descriptors.
    usedBytes: await sizeBytesOf(dataDirectory).catch(() => 0),
    boundBytes: diskBoundBytesOf(host, stateBytes),
  };
  if (Deno.permissions.querySync({ name: "sys", kind: "statfs" }).state !== "granted") return sizes;
  return await statfs(dataDirectory).then(
    ({ bavail, bsize }) => ({ ...sizes, freeBytes: bavail * bsize }),
    () => sizes,
  );
}
