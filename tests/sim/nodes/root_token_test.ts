// A new cluster of three nodes, of which only the first has a root token.

import { assert, assertEquals, assertGreaterOrEqual, assertRejects } from "@std/assert";
import type { DiffAnswer } from "@raftkv/core/api";
import { OLDEST_RUNNING_VERSION } from "@raftkv/core";
import { plainClientOf } from "../../../sim/nodes/clients/plain_client.ts";
import { Failure } from "../../../sim/nodes/clients/store_client.ts";
import { Operator } from "../../../sim/nodes/operator/operator.ts";
import { planOf } from "../../../sim/nodes/run.ts";
import { type Application, KV_STORE_APPLICATION } from "../../../sim/nodes/site/application.ts";
import { VirtualCluster } from "../../../sim/nodes/site/virtual_cluster.ts";
import { World } from "../../../sim/nodes/world/world.ts";
import { heavy } from "../../support/heavy.ts";

const SEEDS = 6;
const SETTLE_MS = 5_000;
const ROOT_TOKEN = "the-root-token-of-a-simulated-cluster";

const FIRST_HAS_TOKEN: Application = {
  ...KV_STORE_APPLICATION,
  token: ROOT_TOKEN,
  start: (machine, options) => {
    const token = machine.name === "m1" ? { rootToken: ROOT_TOKEN } : {};
    return KV_STORE_APPLICATION.start(machine, {
      ...options,
      config: { ...options.config, ...token },
    });
  },
};

/** Starts a cluster whose second and third node lose contact for a time, once both have joined it. */
async function startApart(site: VirtualCluster, apartMs: number): Promise<void> {
  const [, ...apart] = site.members;
  const isApart = (address: string) => apart.some((machine) => machine.address === address);
  const haveJoined = () => apart.every(({ run }) => !!run?.node);
  site.network.cuts.add((from, to) => isApart(from) && isApart(to) && haveJoined());
  for (const machine of site.members) machine.start();
  await site.world.until(haveJoined);
  await site.world.sleep(apartMs);
}

async function inEachSeed(script: (site: VirtualCluster) => Promise<void>): Promise<void> {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const world = new World(seed);
    const plan = { ...planOf(seed), founders: 3, hasBackups: false, hasBucket: false };
    await world.run(() => script(new VirtualCluster(world, plan, FIRST_HAS_TOKEN)));
    assertEquals(world.violation, null, `seed ${seed}`);
  }
}

Deno.test(
  "the revision that enables authentication in a new cluster has a timestamp even if a peer link opens late",
  heavy,
  () =>
    inEachSeed(async (site) => {
      await startApart(site, 900);
      site.endFaults();
      await site.world.sleep(SETTLE_MS);
      const [first] = site.members;
      const client = new Operator(site).curl(first!);
      const { timeMs } = await client.request<DiffAnswer>("GET", "/v1/diff?from=1&revision=2");
      assert(timeMs !== undefined, "Revision 2 has no time");
    }),
);

Deno.test(
  "a new cluster with a root token raises its version and requires authentication while two members are partitioned",
  heavy,
  async () => {
    await inEachSeed(async (site) => {
      await startApart(site, SETTLE_MS);
      const { url, run } = site.leader!;
      assertGreaterOrEqual(run!.node!.service.clusterVersion, OLDEST_RUNNING_VERSION.state);
      const stranger = plainClientOf({ ...new Operator(site).programFor([url]), token: undefined });
      const failure = await assertRejects(() => stranger.get("a"), Failure);
      assertEquals(failure.code, "unauthenticated");
    });
  },
);
