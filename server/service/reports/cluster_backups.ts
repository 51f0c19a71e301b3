// Combines the backups of this node with those that its peers report.

import type { BackupsJson } from "@raftkv/core/api";
import type { ClusterService } from "../kv_service.ts";

/** Returns the scheduled backups of the cluster; null if no connected member writes any. */
export function clusterBackups(
  { nodeId, monitor, reports }: Pick<ClusterService, "monitor" | "nodeId" | "reports">,
): BackupsJson | null {
  const members = [
    { nodeId, backups: monitor.backups?.() },
    ...Array.from(reports, ([nodeId, { backups }]) => ({ nodeId, backups })),
  ].flatMap(({ nodeId, backups }) => backups === undefined ? [] : { nodeId, ...backups });
  if (members.length === 0) return null;
  const lasts = members.flatMap(({ nodeId, last }) => last === null ? [] : { nodeId, ...last });
  return {
    intervalMs: Math.min(...members.map(({ intervalMs }) => intervalMs)),
    last: lasts.sort((a, b) => a.ageMs - b.ageMs)[0] ?? null,
    failures: members.flatMap(({ nodeId, failure: reason }) =>
      reason === null ? [] : { nodeId, reason }
    ),
  };
}
