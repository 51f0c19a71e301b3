// Queues in a store that has reached its quota.

import { assertEquals, assertLess, assertRejects } from "@std/assert";
import { type Client, connect } from "@raftkv/client";
import { type DenoKv, KvError, openKv } from "@raftkv/denokv";
import { RaftKV } from "@raftkv/embed";
import { listen } from "../../support/client/failed_messages.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";

const numbers = (length: number) => Array.from({ length }, (_, at) => at);

/** Runs a test once `prepare` has written, and a last large value has taken the store far past its quota. */
async function withFullStore(
  prepare: (kv: DenoKv, client: Client) => Promise<unknown>,
  test: (kv: DenoKv, client: Client) => Promise<void>,
): Promise<void> {
  const [token, timeoutMs] = ["root-token-of-a-full-store-0123456789", 60_000];
  const options = { directory: ":memory:", listen: "127.0.0.1:0", rootToken: token, timeoutMs };
  await using store = await RaftKV.open({ ...options, quotaBytes: "1MiB", onEvent() {} });
  await using kv = await openKv({ endpoints: [store.node.url], token, timeoutMs });
  await using client = connect({ endpoints: [store.node.url], token, timeoutMs });
  await prepare(kv, client);
  await store.put("other", "x".repeat(1_040_000));
  await assertRefused(() => kv.enqueue("more"));
  await test(kv, client);
}

async function assertRefused(write: () => Promise<unknown>): Promise<void> {
  assertEquals((await assertRejects(write, KvError)).code, "quota_exceeded");
}

Deno.test(
  "three listeners run each job of a full store once",
  heavy,
  () =>
    withFullStore(async (kv) => {
      const write = kv.atomic();
      for (const at of numbers(60)) write.enqueue(at, at % 2 === 0 ? {} : { messageId: `${at}` });
      await write.commit();
    }, async (kv) => {
      const [runs, errors]: [number[], unknown[]] = [[], []];
      const stop = new AbortController();
      const options = {
        concurrency: 7,
        signal: stop.signal,
        onError: (error: unknown) => errors.push(error),
      };
      await Promise.all([0, 1, 2].map(() =>
        kv.listenQueue(async (job) => {
          runs.push(job);
          await until("several listeners", () => runs.length > 14);
          if (runs.length >= 60) stop.abort();
        }, options)
      ));
      assertEquals([runs.sort((a, b) => a - b), errors], [numbers(60), []]);
      assertEquals(await kv.count({ prefix: ["raftkv:queue"] }), 1);
    }),
);

Deno.test(
  "jobs that fail in a full store use up their attempts, and add little to it",
  heavy,
  () =>
    withFullStore(async (kv) => {
      const write = kv.atomic();
      for (const at of numbers(20)) {
        write.enqueue(at, { backoffSchedule: [1, 1], keysIfUndelivered: [["dead", at]] });
      }
      await write.commit();
    }, async (kv, client) => {
      const sizeBytes = async () => (await client.sizes({ prefix: "deno/" })).memoryBytes;
      const before = await sizeBytes();
      let runs = 0;
      await using _ = listen(kv, () => Promise.reject(new Error(`${runs++}`.repeat(900))));
      await until("the failures", async () => (await kv.queueStats()).failed === 20);
      const errors = new Set(await Array.fromAsync(kv.failedMessages(), ({ error }) => error));
      assertEquals([runs, errors], [60, new Set(["Not kept, as the store was full"])]);
      assertLess(await sizeBytes() - before, 20 * 128);
    }),
);

Deno.test(
  "in a full store a paused queue resumes, and a message repeats until it is cancelled",
  heavy,
  () =>
    withFullStore(async (kv) => {
      await kv.enqueue("again", { messageId: "a", repeatMs: 1, backoffSchedule: [1] });
      await kv.pauseQueue();
    }, async (kv) => {
      let runs = 0;
      await using _ = listen(
        kv,
        () => ++runs % 3 > 0 ? Promise.reject(new Error("No".repeat(400))) : 0,
      );
      await kv.resumeQueue();
      await until("the repetitions", () => runs > 9);
      await kv.cancelMessage("a");
      await until("the end", async () => await kv.count({ prefix: ["raftkv:queue"] }) === 1);
    }),
);

Deno.test(
  "a full store admits writes that delete as much as they add, each deletion once",
  heavy,
  () =>
    withFullStore(
      (kv) => kv.atomic().set(["a"], "x".repeat(900)).set(["z"], "small").commit(),
      async (kv) => {
        const move = (to: string, length: number) =>
          kv.atomic().delete(["a"]).set([to], "y".repeat(length)).commit();
        await assertRefused(() => move("b", 901));
        await assertRefused(() => kv.set(["z"], "larger"));
        await assertRefused(() => kv.set(["z"], "small", { expireIn: 60_000 }));
        await kv.set(["z"], "equal");
        const ends = await Promise.allSettled(["b", "c", "d"].map((to) => move(to, 900)));
        assertEquals(ends.filter(({ status }) => status === "fulfilled").length, 1);
        assertEquals(await kv.count({ prefix: [] }), 2);
      },
    ),
);

Deno.test(
  "a message that V8 would serialize again at twice the size fails and repeats in a full store",
  heavy,
  () => {
    const value = { at: new Date(0), ids: numbers(1_000), text: "€" };
    return withFullStore(async (kv) => {
      await kv.enqueue(value, { backoffSchedule: [1], keysIfUndelivered: [["dead"]] });
      await kv.enqueue(value, { backoffSchedule: [1], messageId: "a", repeatMs: 1 });
    }, async (kv) => {
      const seen: unknown[] = [];
      await using _ = listen(kv, (job) => Promise.reject(seen.push(job)));
      await until("the runs", async () => seen.length > 8 && (await kv.queueStats()).failed === 1);
      const [failed] = await Array.fromAsync(kv.failedMessages());
      assertEquals([failed!.attempts, failed!.value, seen.at(-1)], [2, value, value]);
    });
  },
);

Deno.test(
  "the replacement of a message pays for no other key or message in a full store",
  heavy,
  () => {
    const replace = (kv: DenoKv, length = 9_000) =>
      kv.atomic().enqueue("x".repeat(length), { messageId: "doc", delay: 60_000 });
    return withFullStore((kv) => replace(kv).commit(), async (kv) => {
      await replace(kv).commit();
      await assertRefused(() => replace(kv, 9_001).commit());
      await assertRefused(() => replace(kv).set(["edits", 1], 1).commit());
      await assertRefused(() => replace(kv).enqueue(1).commit());
    });
  },
);

Deno.test(
  "a listener that may not write the keysIfUndelivered of a message still drains a full store",
  heavy,
  () => {
    const value = { at: new Date(0), ids: numbers(1_000) };
    let token = "";
    return withFullStore(async (kv, { auth }) => {
      const queue = ["deno/default/'raftkv:queue'/"];
      await auth.putRole("worker", { read: queue, write: queue });
      ({ token } = await auth.createToken("worker", { roles: ["worker"] }));
      await kv.enqueue(value, { keysIfUndelivered: [["dead"]] });
    }, async (kv, client) => {
      const { nodes: [node] } = await client.status();
      await using worker = await openKv({ endpoints: [node!.url], token, timeoutMs: 60_000 });
      const seen: unknown[] = [];
      await using _ = listen(worker, (job) => void seen.push(job));
      await until("the run", async () => await kv.count({ prefix: ["raftkv:queue"] }) === 1);
      assertEquals(seen, [value]);
    });
  },
);
