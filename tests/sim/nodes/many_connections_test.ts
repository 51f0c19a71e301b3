// A real node with more ready connections than it reads in a round.

import { assertEquals } from "@std/assert";
import { connect } from "@raftkv/client";
import {
  UNQUEUED_ADMISSION_COST_MIN,
  UNQUEUED_COST_PER_POLL_MAX,
} from "../../../server/flow/limits.ts";
import { EtcdClient } from "../../../sim/nodes/clients/etcd_client.ts";
import { connectOptionsOf } from "../../../sim/nodes/clients/native_client.ts";
import { slow } from "../../support/needs.ts";
import { withThreeNodes } from "./three_nodes.ts";

const WRITERS = 3 * UNQUEUED_COST_PER_POLL_MAX / UNQUEUED_ADMISSION_COST_MIN;
const WRITES = 8;

Deno.test(
  "[system] a leader with more busy connections than it polls per round applies each write once, and keeps leases and term",
  slow,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const leader = site.leader!;
      const { term } = site.store;
      const program = operator.programFor([leader.url], 60_000);
      await using holders = new AsyncDisposableStack();
      const leases = await Promise.all(
        (["HTTP", "WebSocket"] as const).map((transport) =>
          holders.use(connect(connectOptionsOf(program, transport))).lease({ ttl: 5 })
        ),
      );

      leader.slowDown(125);
      const entries = await Promise.all(Array.from({ length: WRITERS }, async (_, number) => {
        const writer = new EtcdClient(program);
        for (let value = 1; value <= WRITES; value++) await writer.put(`writer/${number}`, value);
        return await writer.get(`writer/${number}`);
      }));

      assertEquals(entries.map((entry) => entry?.version), entries.map(() => WRITES));
      assertEquals(leases.map(({ signal }) => signal.aborted), [false, false]);
      assertEquals(site.store.term, term);
    }, { snapshotLogBytes: 2 ** 24, segmentBytes: 2 ** 24, workMs: 0.002 }),
);
