// Writes of one handle to the same key, through a follower of a cluster.

import { assertEquals, assertLess } from "@std/assert";
import { connect } from "@raftkv/client";
import { openKv } from "@raftkv/denokv";
import { connectOptionsOf } from "../../../sim/nodes/clients/native_client.ts";
import { heavy } from "../../support/heavy.ts";
import { withThreeNodes } from "./three_nodes.ts";

const ROUND_TRIP_MS = 20;

for (const transport of ["HTTP", "WebSocket"] as const) {
  Deno.test(
    `over ${transport}, writes of one key keep their order at any size, and others share their round trips`,
    heavy,
    () =>
      withThreeNodes(async (site, { operator }) => {
        const member = [...site.members].find((each) => each !== site.leader)!;
        const program = { ...operator.programFor([member.url]), timeoutMs: 60_000 };
        const options = { ...connectOptionsOf(program, transport), discover: false };
        const [kv, database] = [connect(options), await openKv(options)];
        const writers = [
          async (value: string) => (await kv.put("key", value)).revision,
          async (value: string) =>
            parseInt(
              (await database.set(["key"], [value, new Date(0)])).versionstamp.slice(0, 16),
              16,
            ),
        ];
        for (const write of writers) {
          await write("");
          const sizes = [20_000, 10, 600_000, 10, 40_000, 10, 10];
          const revisions = await Promise.all(sizes.map((size) => write("x".repeat(size))));
          assertEquals(revisions, revisions.toSorted((a, b) => a - b));
        }
        const together: ((at: number) => Promise<unknown>)[] = [
          (at) => kv.put(`${at}`, 1),
          () => kv.increment("sum"),
          () => database.atomic().sum(["sum"], 1n).commit(),
          () => database.enqueue("job"),
          ...transport === "WebSocket" ? [() => writers[0]!(""), () => writers[1]!("")] : [],
        ];
        for (const write of together) {
          const startMs = options.timers!.nowMs();
          await Promise.all(Array.from({ length: 30 }, (_, at) => write(at)));
          assertLess(options.timers!.nowMs() - startMs, 15 * ROUND_TRIP_MS, `${write}`);
        }
      }, { latencyMs: ROUND_TRIP_MS / 2 }),
  );
}

Deno.test(
  "a burst on one key over HTTP holds back no other key, and that of Deno KV outlasts its timeout",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const program = { ...operator.programFor([site.leader!.url]), timeoutMs: 60_000 };
      const options = { ...connectOptionsOf(program, "HTTP"), discover: false };
      const kv = connect(options);
      const database = await openKv({ ...options, timeoutMs: 50 * ROUND_TRIP_MS });
      const stores = [
        (key: string, value: number) => kv.put(key, value),
        (key: string, value: number) => database.set([key], value),
      ];
      for (const write of stores) {
        await write("other", 0);
        const startMs = options.timers!.nowMs();
        const burst = Promise.all(Array.from({ length: 150 }, (_, at) => write("hot", at)));
        await write("other", 1);
        assertLess(options.timers!.nowMs() - startMs, 10 * ROUND_TRIP_MS);
        await burst;
      }
      assertEquals([(await kv.get("hot"))!.value, (await database.get(["hot"])).value], [149, 149]);
    }, { latencyMs: ROUND_TRIP_MS / 2 }),
);
