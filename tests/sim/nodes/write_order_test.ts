// Writes of one handle to the same key, through a follower of a cluster.

import { assertEquals, assertLess, assertRejects } from "@std/assert";
import { connect } from "@raftkv/client";
import { openKv } from "@raftkv/denokv";
import { connectOptionsOf } from "../../../sim/nodes/clients/native_client.ts";
import type { VirtualCluster } from "../../../sim/nodes/site/virtual_cluster.ts";
import { heavy } from "../../support/heavy.ts";
import { withMachines, withThreeNodes } from "./three_nodes.ts";

const ROUND_TRIP_MS = 20;

for (const transport of ["HTTP", "WebSocket"] as const) {
  Deno.test(
    `over ${transport}, writes of one key keep their order at any size, and share their round trips`,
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
          () => writers[0]!(""),
          () => writers[1]!(""),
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
  "a burst on one key over HTTP takes less than twice as long as one on different keys",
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
        const timeOf = async (keyOf: (at: number) => string) => {
          const startMs = site.world.nowMs;
          await Promise.all(Array.from({ length: 150 }, (_, at) => write(keyOf(at), at)));
          return site.world.nowMs - startMs;
        };
        const differentMs = await timeOf((at) => `${at}`);
        assertLess(await timeOf(() => "hot"), 2 * differentMs);
      }
      assertEquals([(await kv.get("hot"))!.value, (await database.get(["hot"])).value], [149, 149]);
    }, { latencyMs: ROUND_TRIP_MS / 2 }),
);

for (const transport of ["HTTP", "WebSocket"] as const) {
  Deno.test(
    `over ${transport}, a burst on one key keeps its order while the leader loses power`,
    heavy,
    () =>
      withThreeNodes(async (site, { operator }) => {
        const urls = [...site.members].map(({ url }) => url);
        const kv = connect(
          connectOptionsOf({ ...operator.programFor(urls), timeoutMs: 60_000 }, transport),
        );
        await kv.put("hot", -1);
        const burst = Promise.all(Array.from({ length: 150 }, (_, at) => kv.put("hot", at)));
        await site.world.sleep(2 * ROUND_TRIP_MS);
        site.leader!.run!.process.kill({ isPowerCut: true });
        const versions = (await burst).map(({ version }) => version - 2);
        assertEquals(versions, [...versions.keys()]);
      }, { latencyMs: ROUND_TRIP_MS / 2 }),
  );
}

Deno.test(
  "behind a load balancer, the writes of one key keep their order at different nodes",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const urls = [...site.members].map(({ url }) => url);
      const options = connectOptionsOf({ ...operator.programFor([urls[0]!]), timeoutMs: 60_000 });
      let count = 0;
      const fetch: typeof options.fetch = (url, init) =>
        options.fetch!(url.replace(urls[0]!, urls[count++ % urls.length]!), init);
      const kv = connect({ ...options, fetch, fetchOnce: fetch });
      const burst = await Promise.all(Array.from({ length: 100 }, (_, at) => kv.put("hot", at)));
      assertEquals(burst.map(({ version }) => version - 1), [...burst.keys()]);
      assertLess(count, 110, "hardly a write is sent twice");
    }),
);

Deno.test(
  "a write that never arrives delays the next one to its key only briefly",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const options = connectOptionsOf({
        ...operator.programFor([site.leader!.url]),
        timeoutMs: 60_000,
      });
      const fetch: typeof options.fetch = (url, init) =>
        `${init.body}`.includes("lost")
          ? new Promise((_, reject) => init.signal!.onabort = () => reject(init.signal!.reason))
          : options.fetch!(url, init);
      const kv = connect({ ...options, fetch, fetchOnce: fetch });
      await kv.put("hot", "first");
      const startMs = site.world.nowMs;
      await Promise.all([
        assertRejects(() => kv.put("hot", "lost", { timeoutMs: 100 })),
        kv.put("hot", "last"),
      ]);
      assertLess(site.world.nowMs - startMs, 500);
      assertEquals((await kv.get("hot"))!.value, "last");
    }),
);

Deno.test(
  "messages with one id outlast their timeout in order, and hold back no other write",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const program = { ...operator.programFor([site.leader!.url]), timeoutMs: 25 * ROUND_TRIP_MS };
      const database = await openKv(connectOptionsOf(program, "WebSocket"));
      await database.enqueue("first", { messageId: "id" });
      const startMs = site.world.nowMs;
      const burst = Promise.all(
        Array.from({ length: 80 }, (_, at) => database.enqueue(at, { messageId: "id" })),
      );
      await database.set(["other"], 1);
      assertLess(site.world.nowMs - startMs, 5 * ROUND_TRIP_MS);
      const stamps = (await burst).map(({ versionstamp }) => versionstamp);
      assertEquals(stamps, stamps.toSorted());
    }, { latencyMs: ROUND_TRIP_MS / 2 }),
);

Deno.test(
  "a read behind a stuck write times out, although other writes succeed",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const options = connectOptionsOf({
        ...operator.programFor([site.leader!.url]),
        timeoutMs: 2_000,
      });
      const fetch: typeof options.fetch = (url, init) =>
        init.body instanceof Uint8Array && new TextDecoder().decode(init.body).includes("lost")
          ? new Promise((_, reject) => init.signal!.onabort = () => reject(init.signal!.reason))
          : options.fetch!(url, init);
      const database = await openKv({ ...options, fetch, fetchOnce: fetch });
      const startMs = site.world.nowMs;
      const calls = Promise.allSettled([database.set(["a"], "lost"), database.get(["a"])]);
      for (let count = 0; count < 15; count++) {
        await database.set(["b"], count);
        await site.world.sleep(100);
      }
      assertEquals((await calls).map(({ status }) => status), ["rejected", "rejected"]);
      assertLess(site.world.nowMs - startMs, 2_100);
    }),
);

for (const transport of ["HTTP", "WebSocket"] as const) {
  Deno.test(
    `over ${transport}, a busy key recovers at once from an outage in which its writes have timed out`,
    heavy,
    () =>
      withMachines(async (site, storm) => {
        await storm.setUp();
        await site.world.until(() => site.isSetUp && site.leader !== null);
        const { url, run } = site.leader!;
        const program = { ...storm.operator.programFor([url]), timeoutMs: 4_000 };
        const kv = connect(connectOptionsOf(program, transport));
        await kv.put("hot", -1);
        run!.process.pause(true);
        void site.world.sleep(6_000).then(() => run!.process.pause(false));
        const times = { fromMs: 9_000, toMs: 11_000 };
        assertLess(await slowestOf(site, (at) => kv.put("hot", at), times), 500);
      }, { latencyMs: 50, joiners: 0 }),
  );
}

/** Writes every 20 ms for a time. Resolves to the longest time of those that start after `fromMs`. */
async function slowestOf(
  { world }: VirtualCluster,
  write: (at: number) => Promise<unknown>,
  { fromMs, toMs }: { readonly fromMs: number; readonly toMs: number },
): Promise<number> {
  const timesMs = [];
  for (let at = 0; 20 * at < toMs; at++) {
    const startMs = world.nowMs;
    const tookMs = write(at).then(() => world.nowMs - startMs, () => Infinity);
    if (20 * at >= fromMs) timesMs.push(tookMs);
    await world.sleep(20);
  }
  return Math.max(...await Promise.all(timesMs));
}

Deno.test(
  "refused writes to a busy key build no backlog, and a backlog holds back no other key",
  heavy,
  () =>
    withMachines(async (site, storm) => {
      await storm.setUp();
      await site.world.until(() => site.isSetUp && site.leader !== null);
      const program = { ...storm.operator.programFor([site.leader!.url]), timeoutMs: 4_000 };
      const kv = connect(connectOptionsOf(program));
      await kv.put("hot", -1);
      const write = (at: number) =>
        at % 10 === 0 ? assertRejects(() => kv.put("hot", at, { ttl: -1 })) : kv.put("hot", at);
      assertLess(await slowestOf(site, write, { fromMs: 0, toMs: 4_000 }), 1_500);
      const burst = Promise.all(Array.from({ length: 300 }, (_, at) => kv.put("hot", at)));
      assertLess(await slowestOf(site, () => kv.put("other", 1), { fromMs: 0, toMs: 20 }), 300);
      await burst;
    }, { latencyMs: 50, joiners: 0 }),
);
