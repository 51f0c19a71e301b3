// A mirror follows a store that replaces its own.

import { assert, assertEquals } from "@std/assert";
import { connect, type ConnectedClient } from "@raftkv/client";
import { ServiceFleet } from "../../../sim/nodes/clients/fleet.ts";
import { connectOptionsOf } from "../../../sim/nodes/clients/native_client.ts";
import { downloadAndCheckBackup } from "../../../sim/nodes/operator/maintenance.ts";
import type { ProcedureRun } from "../../../sim/nodes/operator/operator.ts";
import { restoreAll } from "../../../sim/nodes/operator/restore.ts";
import type { VirtualCluster } from "../../../sim/nodes/site/virtual_cluster.ts";
import { Process } from "../../../sim/nodes/world/process.ts";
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
  { event: "a total loss", cluster: SAME_ID },
  { event: "a total loss with a new cluster id", cluster: OTHER_ID },
  { event: "a restore", cluster: SAME_ID },
];

for (const { event, cluster } of CASES) {
  Deno.test(
    `after ${event} (all data replaced), a client's mirror holds only the new store's keys`,
    heavy,
    () =>
      withThreeNodes(async (site, storm) => {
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
          assertEquals([...mirror.state.keys()], ["early", "late"]);
        }
      }, cluster),
  );
}

Deno.test(
  "mirrors keep invariant I91 after a total loss, once the new store passes the old revision",
  heavy,
  () =>
    withMachines(async (site, storm) => {
      const fleet = new ServiceFleet(storm.operator);
      await storm.setUp();
      await clientOf(site, "first writer").put("fleet/old", "text");
      fleet.start();
      await site.world.sleep(3_000);
      const lost = site.store;
      await storm.finish("total loss", loseAllData);
      await putOften(clientOf(site, "second writer"), "fleet/new", lost.revision + 1);
      await fleet.check();
    }, SAME_ID),
);
