// Programs behind `raftkv proxy`, with many faults and many watches.

import { assertEquals } from "@std/assert";
import { openRemote } from "../support/harness/protocols/open_deno_kv.ts";
import { bankThrough } from "../cli/commands/proxy/proxy_bank.ts";
import { startProxy } from "../support/harness/processes/proxy_process.ts";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { Ports } from "../support/harness/ports.ts";
import { until } from "../support/harness/until.ts";

Deno.test("a bank workload through raftkv proxy keeps correct balances across 36 leader kills and 4 leader hangs", async () => {
  await bankThrough(Array.from({ length: 40 }, (_, round) => round % 10 === 5 ? "hang" : "kill"));
});

Deno.test("1,000 watches through raftkv proxy keep delivering changes as each node is killed in turn", async () => {
  await using cluster = await Cluster.start();
  await using proxy = await startProxy(cluster.urls);
  using kv = await openRemote(proxy.url);
  await kv.set(["shared"], "first");
  const readers = Array.from({ length: 1_000 }, (_, watch) => {
    const own = Array.from({ length: 9 }, (_, index) => [watch, index]);
    return kv.watch([["shared"], ...own]).getReader();
  });
  const values = async () =>
    new Set(await Promise.all(readers.map(async (each) => (await each.read()).value?.[0].value)));
  assertEquals(await values(), new Set(["first"]));
  for (const node of cluster.nodes) {
    await node.kill();
    await kv.set(["shared"], node.id);
    assertEquals(await values(), new Set([node.id]));
    node.start();
    await cluster.leader();
  }
  await Promise.all(readers.map((each) => each.cancel()));
});

Deno.test("restarting raftkv proxy under load applies no increment twice and closes no watch", async () => {
  using ports = new Ports();
  await using cluster = await Cluster.start();
  await using proxies = new AsyncDisposableStack();
  const start = async () => proxies.use(await startProxy(cluster.urls, `${ports.numbers[0]}`));
  let proxy = await start();
  using kv = await openRemote(proxy.url);
  const watch = kv.watch([["count"]]);
  let [counted, restarts] = [0, 0];
  const writers = Array.from({ length: 32 }, async () => {
    for (; restarts < 15; counted++) await kv.atomic().sum(["count"], 1n).commit();
  });
  for (; restarts < 15; restarts++) {
    const goal = counted + 300;
    await until("writes", () => counted > goal);
    proxy.signal("SIGTERM");
    assertEquals((await proxy.ended).code, 0);
    proxy = await start();
  }
  await Promise.all(writers);
  assertEquals(Number((await kv.get(["count"])).value), counted);
  for await (const [{ value }] of watch) if (Number(value) === counted) return;
  throw new Error("The watch has ended");
});
