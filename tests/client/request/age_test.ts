// Clients after a long pause, and in an outage that lasts.

import { assertEquals, assertLess, assertMatch, assertRejects } from "@std/assert";
import { connect, KvError } from "@raftkv/client";
import { waitForAnyAbort } from "../../../cli/stop_signal.ts";
import { runOrThrow } from "../../../tools/run.ts";
import { HEAP_MEASURING_FLAGS } from "../../support/probes/heap.ts";
import { failure, FakeCluster } from "../../support/client/fake_cluster.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";
import { heavy } from "../../support/heavy.ts";

const HOUR_MS = 3_600_000;

function fakes() {
  const cluster = new FakeCluster();
  const time = new VirtualTime();
  const { fetch, urls: endpoints } = cluster;
  return { cluster, time, options: { endpoints, fetch, fetchOnce: fetch, timers: time } };
}

for (const pause of ["pause", "sleep of its machine"]) {
  Deno.test(`the first write after a two-hour ${pause} succeeds despite an expired session and a hung leader`, async () => {
    const { cluster, time, options } = fakes();
    let dateMs = 0;
    Object.assign(time, { dateMs: () => dateMs });
    await using kv = connect(options);
    await time.run(kv.put("a", 1));
    if (pause === "pause") await time.pass(2 * HOUR_MS);
    else dateMs += 2 * HOUR_MS;
    cluster.sessions.clear();
    cluster.leader = "n2";
    cluster.fault = ({ node }) => node.id === "n1" ? "hang" : null;
    await time.run(kv.put("a", 2));
    assertEquals(cluster.applied.map(({ value }) => value), [1, 2]);
  });
}

Deno.test("a write of unknown outcome is retried in its old session while later writes use a new one", async () => {
  const { cluster, time, options } = fakes();
  await using kv = connect(options);
  cluster.fault = ({ path }) => path.endsWith("/slow") ? "lose_reply" : null;
  const slow = kv.put("slow", 1, { timeoutMs: Infinity });
  await time.pass(90_000);
  await time.run(kv.put("later", 1));
  cluster.fault = () => null;
  await time.run(slow);
  assertEquals([cluster.applied.map(({ key }) => key), cluster.sessions.size], [
    ["slow", "later"],
    2,
  ]);
});

Deno.test("a client that keeps writing keeps its session", async () => {
  const { cluster, time, options } = fakes();
  await using kv = connect(options);
  for (let count = 0; count < 5; count++) {
    await time.run(kv.put("a", count));
    await time.pass(50_000);
  }
  assertEquals(cluster.sessions.size, 1);
});

Deno.test("a lease that cannot be renewed aborts its signal with the cause of the failure", async () => {
  const causes = [[() => failure("unauthenticated"), /token/], [
    () => "refuse" as const,
    /ECONNREFUSED/,
  ]] as const;
  for (const [fault, text] of causes) {
    const { cluster, time, options } = fakes();
    await using kv = connect(options);
    const granted = { revision: 1, lease: "1", ttl: 6 };
    cluster.fault = ({ path }) => path.endsWith("/leases") ? Response.json(granted) : null;
    const { signal } = await time.run(kv.lease({ ttl: 6 }));
    // The last renewal has too little time for a response.
    cluster.fault = () => time.nowMs() > 5_700 ? "hang" : fault();
    await time.run(waitForAnyAbort(signal));
    assertEquals(signal.reason.code, "lease_not_found");
    assertMatch(signal.reason.message, text);
    assertMatch(signal.reason.cause.message, text);
  }
});

Deno.test("a call that times out while queued behind other requests reports their connection error", async () => {
  const { cluster, time, options } = fakes();
  await using kv = connect(options);
  cluster.fault = () => "refuse";
  void kv.put("a", 1, { timeoutMs: Infinity }).catch(() => {});
  void kv.update("a", () => 1, { timeoutMs: Infinity }).catch(() => {});
  const limit = { timeoutMs: 500 };
  const calls: (() => Promise<unknown>)[] = [
    () => kv.update("a", () => 1, limit),
    () => kv.put("a", 1, limit),
    () => kv.lock("a", limit),
  ];
  for (const call of calls) await assertRejects(() => time.run(call()), KvError, "ECONNREFUSED");
});

Deno.test("a watch that repeatedly fails as compacted backs off before listing the keys again", async () => {
  const { cluster, time, options } = fakes();
  await using kv = connect({ ...options, random: () => 0.99 });
  cluster.fault = ({ path }) => path === "/v1/watch" ? failure("compacted") : null;
  const events = kv.watch({ prefix: "", revision: 1 });
  await time.run(events.next());
  assertEquals(time.nowMs(), 0);
  for (let count = 0; count < 10; count++) await time.run(events.next());
  assertLess(4_000, time.nowMs());
});

Deno.test(
  "retries and timed-out calls leak no memory during a long outage",
  heavy,
  async () => {
    const program = new URL("./outage_program.ts", import.meta.url).href;
    const args = ["run", "--quiet", HEAP_MEASURING_FLAGS, program];
    const kept: Record<string, number> = JSON.parse(await runOrThrow(Deno.execPath(), args));
    assertEquals(Object.keys(kept).length, 3);
    for (const [name, bytes] of Object.entries(kept)) assertLess(bytes, 25, `${name}: ${bytes}`);
  },
);
