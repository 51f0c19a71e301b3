// Real nodes under more writes than they can apply, and under bursts that they can.

import { assertEquals, assertGreater } from "@std/assert";
import { LIMITS } from "@raftkv/core";
import { EtcdClient } from "../../../sim/nodes/clients/etcd_client.ts";
import { floodAndCheckStability } from "../../../sim/nodes/liveness/flood.ts";
import { slow } from "../../support/needs.ts";
import { withThreeNodes } from "./three_nodes.ts";

const USUAL_SIZES = { segmentBytes: LIMITS.segmentBytesMax, snapshotLogBytes: 2 ** 24 };

Deno.test(
  "[system] under a flood of writes some writes succeed, no lease expires and no election happens",
  slow,
  () =>
    withThreeNodes(async (_, { operator }) => {
      const outcomes = await floodAndCheckStability(operator);
      assertGreater(outcomes.applied, 0);
    }, USUAL_SIZES),
);

Deno.test(
  "[system] a burst of 2,000 writes at a follower succeeds on disks whose syncs take 400 ms",
  slow,
  () =>
    withThreeNodes(async ({ members, leader }, { operator }) => {
      const { url } = [...members].find((machine) => machine !== leader)!;
      const clients = Array.from(
        { length: 30 },
        () => new EtcdClient(operator.programFor([url], 5_000)),
      );
      for (const { drive } of members) drive.syncMs = 400;
      const writes = Array.from(
        { length: 2_000 },
        (_, at) => clients[at % 30]!.put("liveness/k", at),
      );
      assertEquals(new Set(await Promise.all(writes)).size, 2_000);
    }, { ...USUAL_SIZES, workMs: 0.05 }),
);

Deno.test(
  "[system] a burst of 6,000 writes succeeds in order at a round trip of 200 ms",
  slow,
  () =>
    withThreeNodes(async ({ members, leader, network }, { operator }) => {
      const { url } = [...members].find((machine) => machine !== leader)!;
      for (const { address } of members) network.delaysMs.set(address, 50);
      await Promise.all(Array.from({ length: 50 }, async () => {
        const client = new EtcdClient(operator.programFor([url], 5_000));
        const writes = Array.from({ length: 120 }, (_, at) => client.put("liveness/k", at));
        const revisions = await Promise.all(writes);
        assertEquals(revisions, revisions.toSorted((a, b) => a - b));
      }));
    }, { ...USUAL_SIZES, workMs: 0.02 }),
);

Deno.test(
  "[system] a burst of 2,000 writes succeeds with a timeout only 10% longer than the burst takes",
  slow,
  () =>
    withThreeNodes(async ({ members, leader, network, world }, { operator }) => {
      for (const { address } of members) network.delaysMs.set(address, 50);
      const burst = (timeoutMs: number) => {
        const client = new EtcdClient(operator.programFor([leader!.url], timeoutMs));
        return Promise.all(Array.from({ length: 2_000 }, (_, at) => client.put("liveness/k", at)));
      };
      const startMs = world.nowMs;
      await burst(60_000);
      assertEquals(new Set(await burst(Math.ceil(1.1 * (world.nowMs - startMs)))).size, 2_000);
    }, { ...USUAL_SIZES, workMs: 0.002 }),
);
