// A client of etcd's API reads at a follower the revision that the leader has shown to it.

import { assertEquals, assertInstanceOf, assertLess, assertStringIncludes } from "@std/assert";
import { Failure } from "../../../sim/nodes/clients/store_client.ts";
import { resultOrFailure } from "../../../sim/nodes/operator/operator.ts";
import type { PartitionPredicate } from "../../../sim/nodes/world/network.ts";
import { withThreeNodes } from "./three_nodes.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test(
  "an etcd read at a lagging follower waits for a committed revision, and fails fast for a future one",
  heavy,
  () =>
    withThreeNodes(async ({ world, network, leader, members }, { operator }) => {
      const follower = [...members].find((machine) => machine !== leader)!;
      const reads = {
        range: (range: object) => range,
        txn: (range: object) => ({ success: [{ request_range: range }] }),
      };
      for (const [method, bodyOf] of Object.entries(reads)) {
        const readAt = (revision: number) => {
          const body = bodyOf({ key: btoa("k"), revision, serializable: true });
          return resultOrFailure(operator.curl(follower).request("POST", `/v3/kv/${method}`, body));
        };
        const cut: PartitionPredicate = (from, to) =>
          from === leader!.address && to === follower.address;
        network.cuts.add(cut);
        const revision = await operator.curl(leader!).put("k", method);
        const reading = readAt(revision);
        await world.sleep(100);
        assertEquals(follower.run!.status!.revision, revision - 1);
        network.cuts.delete(cut);
        assertStringIncludes(JSON.stringify(await reading), btoa(method));
        const startMs = world.nowMs;
        assertInstanceOf(await readAt(revision + 1), Failure);
        assertLess(world.nowMs - startMs, 600);
      }
    }),
);
