// No write of an unchanged client counts twice.

import { assertEquals, assertRejects } from "@std/assert";
import { LIMITS } from "@raftkv/core";
import { SessionPool } from "../../../server/kv_connect/session_pool.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { failOver } from "./failovers.ts";
import { openRemote } from "../../support/harness/protocols/open_deno_kv.ts";
import { startProxy } from "../../support/harness/processes/proxy_process.ts";
import { ManualClock } from "../../support/host.ts";
import { slow } from "../../support/needs.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test(
  "[system] Deno KV transfers and counter updates apply exactly once while leaders are killed and stopped",
  slow,
  () => failOver({ rounds: 1 }),
);

/** Passes connections on to a port, and breaks one in place of passing a response on when `breaks` says so. */
async function relay(
  listener: Deno.Listener,
  port: number,
  breaks: () => Promise<boolean>,
): Promise<void> {
  for await (const client of listener) {
    const node = await Deno.connect({ hostname: "127.0.0.1", port });
    const checked = new TransformStream({
      transform: async (bytes, controller) =>
        await breaks() ? controller.error() : controller.enqueue(bytes),
    });
    void Promise.allSettled([
      client.readable.pipeTo(node.writable),
      node.readable.pipeThrough(checked).pipeTo(client.writable),
    ]);
  }
}

for (const way of ["node", "proxy"]) {
  Deno.test(
    `when a ${way}'s response is lost, a sum, a checked write and a plain set each fail without a retry`,
    heavy,
    async () => {
      await using site = new InProcessCluster();
      const node = await site.start({ data: ":memory:" });
      const store = site.connect(node);
      await using proxy = way === "proxy" ? await startProxy([node.url]) : null;
      const versionOf = async (name: string) =>
        (await store.get(`deno/default/'${name}'`))?.version;
      const unbroken = ["sum", "checked", "plain"];
      using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
      void relay(
        listener,
        Number(new URL((proxy ?? node).url).port),
        async () => await versionOf(`${unbroken[0]}`) === 1 && unbroken.shift() !== undefined,
      );
      using kv = await openRemote(`http://127.0.0.1:${listener.addr.port}`);
      await assertRejects(() => kv.atomic().sum(["sum"], 1n).commit());
      await assertRejects(() =>
        kv.atomic().check({ key: ["checked"], versionstamp: null }).set(["checked"], 1).commit()
      );
      await assertRejects(() => kv.set(["plain"], 1));
      assertEquals(await Promise.all(["sum", "checked", "plain"].map(versionOf)), [1, 1, 1]);
    },
  );
}

Deno.test("an atomic write that is rejected after the response headers were sent still fails at the client", async () => {
  await using site = new InProcessCluster();
  using kv = await openRemote((await site.start()).url);
  await kv.set(["first"], 1);
  // Each fits the missing key, and neither what the other leaves.
  const sums = (key: number) =>
    [1, 1n].map((value) =>
      kv.atomic().mutate({ type: "sum", key: [key], value: value as never }).commit()
    );
  const results = await Promise.allSettled(
    Array.from({ length: 30 }, (_, key) => sums(key)).flat(),
  );
  const errors = results.flatMap((result) =>
    result.status === "rejected" ? `${result.reason}` : []
  );
  assertEquals(
    [errors.length, errors.some((error) => /disabled/.test(error))],
    [30, true],
    errors[0],
  );
});

Deno.test(
  "a node opens a new deduplication session for Deno KV writes after the store evicts its old one",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const node = await site.start({ data: ":memory:" });
    using kv = await openRemote(node.url);
    await kv.atomic().sum(["n"], 1n).commit();
    await Promise.all(
      Array.from(
        { length: LIMITS.sessionsMax },
        () => node.fetch(new Request(`${node.url}/sessions`, { method: "POST" })),
      ),
    );
    await kv.atomic().sum(["n"], 1n).commit();
    assertEquals((await kv.get(["n"])).value, new Deno.KvU64(2n));
  },
);

Deno.test("SessionPool switches to a new session rather than evict the stored result of a write still in flight", async () => {
  let opened = 0;
  const pool = new SessionPool(() => Promise.resolve(++opened), new ManualClock());
  const slow = await pool.acquire();
  for (let count = 1; count < LIMITS.sessionAnswersMax; count++) pool.release(await pool.acquire());
  assertEquals(await pool.acquire(), { session: 2, sequence: 1 });
  pool.release(slow);
  assertEquals(await pool.acquire(), { session: 1, sequence: LIMITS.sessionAnswersMax + 1 });
});

Deno.test("SessionPool opens a new session if no write has succeeded in the current one for a long time", async () => {
  let opened = 0;
  const clock = new ManualClock();
  const pool = new SessionPool(() => Promise.resolve(++opened), clock);
  const sessions: number[] = [];
  for (const isApplied of [true, true, true, false, true]) {
    const once = await pool.acquire();
    sessions.push(once.session);
    if (isApplied) pool.onApplied(once);
    pool.release(once);
    clock.advance(50_000);
  }
  assertEquals(sessions, [1, 1, 1, 1, 2]);
});
