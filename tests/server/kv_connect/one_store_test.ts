// A database is a folder of the store: each interface sees what the other writes.

import { assert, assertEquals, assertStrictEquals, assertStringIncludes } from "@std/assert";
import * as fc from "fast-check";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { KEY_PART } from "./differential.ts";
import { openRemote } from "../../support/harness/protocols/open_deno_kv.ts";
import { heavy } from "../../support/heavy.ts";

async function open(site: InProcessCluster) {
  const node = await site.start();
  const listed = async (
    query = "",
  ) => (await (await fetch(`${node.url}/v1/kv?prefix=deno/${query}`)).json());
  return {
    node,
    listed,
    store: site.connect(node),
    database: await openRemote(`${node.url}/deno/app`),
  };
}

const all = (kv: Deno.Kv, options = {}) =>
  Array.fromAsync(kv.list({ prefix: [] }, options), ({ key, value }) => [key, value]);

const PAIRS: readonly (readonly [Deno.KvKey, unknown, string, unknown])[] = [
  [[Uint8Array.of(1, 255)], Uint8Array.of(7), "$01ff", Uint8Array.of(7)],
  [["a b", "é/"], "text ☃", "'a(20)b'/'é/'", "text ☃"],
  [["users", "alice"], { age: 1.5, tags: ["x", null] }, "'users'/'alice'", {
    age: 1.5,
    tags: ["x", null],
  }],
  [[-5n, 5n], new Deno.KvU64(7n), "13fa(-5n)/1505(5n)", { KvU64: "7" }],
  [[42, false, true], 3, "21c045(42)/false/true", 3],
];

Deno.test("the native API reads Deno KV writes as text keys and JSON values, also at old revisions", async () => {
  await using site = new InProcessCluster();
  const { node, store, database } = await open(site);
  using kv = database;
  for (const [key, value, text, json] of PAIRS) {
    const revision = parseInt((await kv.set(key, value)).versionstamp.slice(0, 16), 16);
    await kv.delete(key);
    const found = await store.get(`deno/app/${text}`, { revision });
    assertEquals([found?.value, found?.modRevision], [
      json instanceof Uint8Array ? json.toBase64() : json,
      revision,
    ]);
  }
  assertStringIncludes(
    await (await fetch(`${node.url}/metrics`)).text(),
    '"/deno/{database}/atomic_write"',
  );
});

Deno.test("Deno KV sees native writes under its database's prefix and skips keys that are not valid Deno KV keys", async () => {
  await using site = new InProcessCluster();
  const { node, store, database } = await open(site);
  using kv = database;
  for (const [, , text, json] of PAIRS) await store.put(`deno/app/${text}`, json as string);
  for (
    const odd of ["", "plain", "'a b'", "'a'/", "'a(61)'", "$0", "21c045(43)", "15(0n)", "'a''b'"]
  ) {
    await store.put(`deno/app/${odd}`, 1);
  }
  const expected = PAIRS.map(([key, value]) => [key, value]);
  assertEquals(await all(kv, { batchSize: 1 }), expected);
  assertEquals(await all(kv, { batchSize: 2, reverse: true }), expected.toReversed());
  for (const path of ["", "/", "/deno/ap", "/deno/app0", "/deno/app.1/"]) {
    using other = await openRemote(node.url + path);
    assertEquals(await all(other), []);
  }
});

Deno.test("keys with parts of all types are listed in the same order as in Deno's local database", async () => {
  await using site = new InProcessCluster();
  using kv = (await open(site)).database;
  using local = await Deno.openKv(":memory:");
  const keys = await fc.sample(fc.array(KEY_PART, { minLength: 1, maxLength: 3 }), {
    seed: 1,
    numRuns: 1_000,
  });
  for (const each of [kv, local]) {
    await each.atomic().mutate(...keys.map((key, value) => ({ type: "set", key, value } as const)))
      .commit();
  }
  assertEquals(await all(kv, { batchSize: 7 }), await all(local));
});

Deno.test("the longest keys, the largest writes and shared object references survive a snapshot and a restart", async () => {
  await using site = new InProcessCluster();
  const { node, listed, database } = await open(site);
  using kv = database;
  const shared = { a: 1 };
  await kv.set(["shared"], [shared, shared]);
  for (
    const key of [Array(2_048).fill(0n), [" ".repeat(2_046)], [
      "k".repeat(2_046),
      kv.commitVersionstamp(),
    ]]
  ) await kv.set(key, new Date(1));
  // As JSON they would be six times as large.
  const atomic = kv.atomic();
  for (let at = 0; at < 12; at++) atomic.set([at], ["\x01".repeat(65_000)]);
  assert((await atomic.commit()).ok);
  const before = await all(kv);
  assertEquals(before.length, 16);
  const { cursor } = await listed("&limit=1");
  assertEquals((await listed(`&keysOnly=true&cursor=${cursor}`)).items.length, 15);
  assert((await node.fetch(new Request(`${node.url}/v1/snapshot`, { method: "POST" }))).ok);
  await node.close();
  using again = (await open(site)).database;
  assertEquals(await all(again), before);
  const [first, second] = (await again.get<object[]>(["shared"])).value!;
  assertStrictEquals(first, second);
});

Deno.test("commitVersionstamp puts the write's versionstamp into the key, and expireIn expires a key", async () => {
  await using site = new InProcessCluster();
  using kv = (await open(site)).database;
  const { versionstamp } = await kv.set(["log", kv.commitVersionstamp()], 1, {
    expireIn: 3_600_000,
  });
  await kv.set(["brief"], 1, { expireIn: 1 });
  await until("the key to expire", async () => (await kv.get(["brief"])).value === null);
  assertEquals(await all(kv), [[["log", versionstamp], 1]]);
});

Deno.test(
  "1,000 Deno KV watches on one connection see both Deno KV and native writes, and are freed on cancel",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const { node, store, database } = await open(site);
    using kv = database;
    const readers = Array.from(
      { length: 1_000 },
      (_, watch) =>
        kv.watch([["a"], ["b"], ...Array.from({ length: 8 }, (_, at) => [watch, at])]).getReader(),
    );
    const next = async () =>
      new Set(
        (await Promise.all(readers.map((reader) => reader.read()))).map(({ value }) =>
          `${value![0]!.value} ${value![1]!.value}`
        ),
      );
    assertEquals(await next(), new Set(["null null"]));
    await kv.atomic().set(["a"], 1).set(["b"], 2).commit();
    assertEquals(await next(), new Set(["1 2"]));
    await store.delete("deno/app/'a'");
    assertEquals(await next(), new Set(["null 2"]));
    const watches = async () =>
      /^\w*watche\w* (\d+)$/m.exec(await (await fetch(`${node.url}/metrics`)).text())?.[1];
    assertEquals(await watches(), "1000");
    await Promise.all(readers.map((reader) => reader.cancel()));
    await until("the node to forget the watches", async () => await watches() === "0");
  },
);
