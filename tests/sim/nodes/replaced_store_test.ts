// A mirror follows a store that replaces its own, except below cluster version 6 after a total loss.
// The check of mirrors (I91) exempts that case and no other.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { connect, type ConnectedClient } from "@raftkv/client";
import { configurationOf } from "@raftkv/core/raft";
import { ServiceFleet } from "../../../sim/nodes/clients/fleet.ts";
import { connectOptionsOf } from "../../../sim/nodes/clients/native_client.ts";
import { downloadAndCheckBackup } from "../../../sim/nodes/operator/maintenance.ts";
import type { ProcedureRun } from "../../../sim/nodes/operator/operator.ts";
import { restoreAll } from "../../../sim/nodes/operator/restore.ts";
import { Store } from "../../../sim/nodes/site/store.ts";
import type { VirtualCluster } from "../../../sim/nodes/site/virtual_cluster.ts";
import { Process } from "../../../sim/nodes/world/process.ts";
import { World } from "../../../sim/nodes/world/world.ts";
import { heavy } from "../../support/heavy.ts";
import { withMachines, withThreeNodes } from "./three_nodes.ts";

/** Equal founders give the next store the same cluster id. */
const SAME_ID = { founders: 3, joiners: 0, historyRevisions: null };
const OTHER_ID = { founders: 1, joiners: 2, historyRevisions: null };

function clientOf(site: VirtualCluster, name: string, transport?: "HTTP" | "WebSocket") {
  const { world, network, list, application: { token } } = site;
  const process = new Process(world, "10.1.1.1");
  const endpoints = list.map(({ url }) => url);
  const program = { network, process, prng: world.prngFor(name), endpoints, token };
  return connect(connectOptionsOf({ ...program, timeoutMs: 60_000 }, transport));
}

async function loseAllData({ site }: ProcedureRun): Promise<void> {
  for (const machine of site.members) machine.wipe(0);
  site.store = site.bootstrap();
  for (const machine of site.members) machine.start();
  await site.world.until(() => site.isSetUp);
}

async function putOften(kv: ConnectedClient, key: string, count: number): Promise<void> {
  await Promise.all(Array.from({ length: count }, () => kv.put(key, "text")));
}

const CASES = [
  { event: "a total loss", versionMax: 4, cluster: SAME_ID, follows: false },
  { event: "a total loss", versionMax: 5, cluster: SAME_ID, follows: false },
  { event: "a total loss", versionMax: 6, cluster: SAME_ID, follows: true },
  { event: "a total loss with a new cluster id", versionMax: 4, cluster: OTHER_ID, follows: true },
  { event: "a restore", versionMax: 4, cluster: SAME_ID, follows: true },
];

for (const { event, versionMax, cluster, follows } of CASES) {
  const result = follows
    ? "holds only the new store's keys"
    : "mixes old and new keys, which the checker allows";
  Deno.test(
    `after ${event} (all data replaced) at cluster version ${versionMax}, a client's mirror ${result}`,
    heavy,
    () =>
      withThreeNodes(async (site, storm) => {
        const lost = site.store;
        const backup = await storm.finish("backup", downloadAndCheckBackup);
        await putOften(clientOf(site, "first writer"), "app/old", 5);
        const mirrors = [
          await clientOf(site, "first reader", "HTTP").mirror("app/"),
          await clientOf(site, "second reader", "WebSocket").mirror("app/"),
        ];
        if (event === "a restore") await storm.finish(event, (job) => restoreAll(job, backup));
        else await storm.finish(event, loseAllData);
        const kv = clientOf(site, "second writer");
        await kv.put("app/early", "text");
        await putOften(kv, "app/late", 10);
        for (const mirror of mirrors) {
          assert(await site.world.until(() => mirror.state.has("late"), 60_000));
          assertEquals([...mirror.state.keys()], follows ? ["early", "late"] : ["late", "old"]);
        }
        assertEquals(site.store.isIndistinguishableFrom(lost), !follows);
      }, { ...cluster, versionMax }),
  );
}

/** Runs a fleet through a total loss at version 4, after which the new store passes the old revision. */
function runFleet({ isExempt }: { readonly isExempt: boolean }): Promise<void> {
  return withMachines(async (site, storm) => {
    const fleet = new ServiceFleet(storm.operator);
    await storm.setUp();
    await clientOf(site, "first writer").put("fleet/old", "text");
    fleet.start();
    await site.world.sleep(3_000);
    const lost = site.store;
    await storm.finish("total loss", loseAllData);
    if (!isExempt) site.store.isIndistinguishableFrom = () => false;
    await putOften(clientOf(site, "second writer"), "fleet/new", lost.revision + 1);
    await fleet.check();
  }, { ...SAME_ID, versionMax: 4 });
}

Deno.test(
  "mirrors fail invariant I91 after total data loss at cluster version 4, unless the check exempts that case",
  heavy,
  async () => {
    await runFleet({ isExempt: true });
    await assertRejects(() => runFleet({ isExempt: false }), Error, "I91");
  },
);

function storeAt(...versions: number[]): Store {
  const store = new Store(new World(1), configurationOf([]));
  for (const clusterVersion of versions) store.observeIdentity({ clusterId: "a", clusterVersion });
  return store;
}

Deno.test("the mirror consistency check does not exempt a mirror that was started on the current store", () => {
  const store = storeAt(4);
  assertEquals([store.isIndistinguishableFrom(storeAt(4)), store.isIndistinguishableFrom(store)], [
    true,
    false,
  ]);
});

Deno.test("the mirror consistency check does not exempt a mirror whose store had a node at cluster version 6", () => {
  assertEquals(storeAt(4).isIndistinguishableFrom(storeAt(4, 6, 4)), false);
});

Deno.test("the mirror consistency check does not exempt a mirror if a restore wrongly keeps the cluster id", () => {
  const restored = storeAt(4);
  restored.restoredRevision = 7;
  assertEquals(restored.isIndistinguishableFrom(storeAt(4)), false);
});
