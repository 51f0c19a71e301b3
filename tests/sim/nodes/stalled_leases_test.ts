// A grid of stalls of all disks and times to live, from the shortest that docs/guarantees.md calls safe.

import { assertEquals } from "@std/assert";
import { LIMITS } from "@raftkv/core";
import { Failure } from "../../../sim/nodes/clients/store_client.ts";
import { type Operator, resultOrFailure } from "../../../sim/nodes/operator/operator.ts";
import type { Machine } from "../../../sim/nodes/site/machine.ts";
import { heavy } from "../../support/heavy.ts";
import { withThreeNodes } from "./three_nodes.ts";

/** The holder of a lease. It renews a third of `ttl` after the last request, or after its response. */
interface Holder {
  readonly ttl: number;
  readonly after: "request" | "response";
}

const GRID = [
  {
    disks: "quick",
    syncMs: 0,
    slowSyncMs: 900,
    stallsMs: [950, 2_500, 4_500],
    holders: [{ ttl: 3, after: "response" }, { ttl: 5, after: "response" }],
  },
  {
    disks: "slow",
    syncMs: 1_500,
    slowSyncMs: 2_000,
    stallsMs: [6_400, 9_000, 14_000],
    holders: [{ ttl: 10, after: "request" }, { ttl: 15, after: "response" }],
  },
] as const;

for (const { disks, syncMs, slowSyncMs, stallsMs, holders } of GRID) {
  // [E-20]
  Deno.test(
    `a renewed lease with a TTL of ${
      holders[0].ttl
    } s or more survives stalls of all disks (${disks} disks)`,
    heavy,
    () =>
      withThreeNodes(async (site, { operator }) => {
        const { world, members } = site;
        const setDelays = (delayMs: number) =>
          members.forEach(({ drive }) => drive.extraMs = delayMs);
        const put = () => operator.curl(site.leader!, 60_000).put("key", 1);
        const lost = new Set<number>();
        for (const machine of members) {
          for (const holder of holders) await hold(operator, { ...holder, machine, lost });
          await world.sleep(holders[0].ttl * 110);
        }
        for (const lastSyncMs of [syncMs, slowSyncMs]) {
          for (const stallMs of stallsMs) {
            setDelays(lastSyncMs);
            await put();
            setDelays(Infinity);
            const stalled = put();
            await world.sleep(stallMs - syncMs);
            setDelays(syncMs);
            await stalled;
            await world.sleep(holders[1].ttl * 500);
            assertEquals(
              [...lost],
              [],
              `A stall of ${stallMs} ms after a sync of ${lastSyncMs} ms`,
            );
          }
        }
      }, { segmentBytes: LIMITS.segmentBytesMax, snapshotLogBytes: 2 ** 24 }),
  );
}

/** Grants a lease, and keeps renewing it at one node. Adds its `ttl` to `lost` if it ends. */
async function hold(
  operator: Operator,
  { ttl, after, machine, lost }: Holder & { readonly machine: Machine; readonly lost: Set<number> },
): Promise<void> {
  const { world } = operator.site;
  const curl = operator.curl(machine, 60_000);
  const { lease } = await curl.request<{ lease: number }>("POST", "/v1/leases", { ttl });
  world.spawn(async () => {
    for (;;) {
      const sentMs = world.nowMs;
      const result = await resultOrFailure(curl.request("POST", `/v1/leases/${lease}/keepalive`));
      if (result instanceof Failure) lost.add(ttl);
      const spentMs = after === "request" ? world.nowMs - sentMs : 0;
      await world.sleep(Math.max(0, ttl * 333 - spentMs));
    }
  });
}
