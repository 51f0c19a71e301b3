// An operator who looks at the cluster, takes snapshots and compacts the history while it is busy.

import { assertEquals } from "@std/assert";
import type { Workload } from "../../../sim/nodes/workloads/workload.ts";

/** Upkeep disturbs no other workload. */
export const UPKEEP: Workload = {
  rule: "exception",
  users: 1,
  pauseMs: 3_000,
  isRoot: true,
  create: () => ({
    async step(user) {
      const { kv, draw } = user;
      // A member that heals shares its URL with its former self, and knows no member before its first entry.
      const { nodes } = await kv.status();
      if (nodes.length > 0) assertEquals(new Set(nodes.map(({ url }) => url)).size, 3);
      const curl = user.plain(30_000);
      await curl.fetch("/metrics");
      if (draw.chance(0.2)) await curl.fetch("/v1/snapshot", { method: "POST" });
      if (draw.chance(0.05)) await curl.fetch("/v1/snapshot");
      // So seldom that the history also reaches its own limit in a long run.
      if (draw.chance(0.01)) await kv.compact(await user.revision());
    },
  }),
};
