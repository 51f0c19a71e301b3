// Real nodes with so many leases that they hold renewals back, to send them together.

import { assertEquals, assertLess } from "@std/assert";
import { connect } from "@raftkv/client";
import { connectOptionsOf } from "../../../sim/nodes/clients/native_client.ts";
import { slow } from "../../support/needs.ts";
import { withThreeNodes } from "./three_nodes.ts";

const CLIENTS = 150;
const TTL_SECONDS = 5;

Deno.test(
  "[system] batched lease renewals share disk writes, and no lease expires when the leader crashes",
  slow,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const { world } = site;
      const leader = site.leader!;
      const follower = [...site.members].find((machine) => machine !== leader)!;
      await using clients = new AsyncDisposableStack();
      const leases = [];
      for (let count = 0; count < CLIENTS; count++) {
        const options = connectOptionsOf(operator.programFor([follower.url], 5_000), "WebSocket");
        const kv = clients.use(connect(options));
        // Without a watch, the client closes a simulated socket between two renewals.
        world.spawn(async () => void await kv.watch({ key: "quiet" }).next());
        leases.push(await kv.lease({ ttl: TTL_SECONDS }));
      }

      // The first renewal of a connection is never held.
      await world.sleep(TTL_SECONDS * 1_000 / 2);
      const lastIndex = () => leader.run!.node!.service.status().commitIndex;
      const firstIndex = lastIndex();
      let diskOperations = 0;
      leader.drive.onChange = () => diskOperations++;
      await world.sleep(5_000);
      // A renewal by itself would cost a write and a sync.
      assertLess(diskOperations, lastIndex() - firstIndex);

      leader.cutPower();
      await world.sleep(3 * TTL_SECONDS * 1_000);
      assertEquals(leases.filter(({ signal }) => signal.aborted).length, 0);
    }, { snapshotLogBytes: 2 ** 24, segmentBytes: 2 ** 24, workMs: 0.002 }),
);
