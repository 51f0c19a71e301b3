// etcd's clients and the native API share one store.

import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import type { Client } from "@raftkv/client";
import { unescapeBytes } from "@raftkv/core/codec";
import type { RunningNode } from "@raftkv/server";
import { InProcessCluster, outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { ALL_KEYS, prefix, revisionOf } from "../../support/etcd/client.ts";
import { Gateway } from "../../support/etcd/gateway.ts";
import { shortened } from "./differential/comparable.ts";
import { heavy } from "../../support/heavy.ts";

const LEASE = "-4611686018427387905";
const LARGE = [
  { key: "k".repeat(16_384), value: "long key" },
  { key: "large/bytes", value: "\xfe".repeat(1_500_000) },
  { key: "large/text", value: "\x01\n".repeat(750_000) },
];

async function command(node: RunningNode, line: string, stdin = ""): Promise<string> {
  const args = [...line.split(" "), "--node", node.url, "--timeout", "2m"];
  const { code, stdout, stderr } = await raftkv(args, { stdin });
  assertEquals(code, 0, `${line}: ${stderr}`);
  return stdout;
}

/** Returns the records of all keys, as etcd's clients see them. */
async function recordsOf(node: RunningNode, revision = 0) {
  using etcd = new Gateway(node.url);
  const { kvs, message } = await etcd.call("range", { ...ALL_KEYS, revision });
  assertEquals(message, undefined);
  return shortened(kvs) as NonNullable<typeof kvs>;
}

Deno.test("the etcd API and the native API share keys, history and leases", async () => {
  await using site = new InProcessCluster();
  const node = await site.start({ data: ":memory:" });
  const kv = site.connect(node);
  using etcd = new Gateway(node.url);
  await etcd.call("put", { key: "db/host", value: "caf\xc3\xa9" });
  await etcd.call("put", { key: "db/logo", value: "\xff\0" });
  assertEquals((await kv.get("db/host"))?.value, "café");
  assertEquals((await kv.get("db/logo"))?.bytes, Uint8Array.of(255, 0));

  await kv.put("db/host", "pg");
  await kv.put("db/pool", { size: 8 });
  const { kvs = [] } = await etcd.call("range", prefix("db/"));
  assertEquals(kvs.map(({ value, version }) => [value, version]), [
    ["pg", "2"],
    ["\xff\0", "1"],
    ['{"size":8}', "1"],
  ]);
  assertEquals((await kv.get("db/host", { revision: 2 }))?.value, "café");
  await etcd.call("compact", { revision: 4 });
  assertEquals(await outcomeOf(kv.get("db/host", { revision: 2 })), "compacted");

  await etcd.call("grant", { ID: LEASE, TTL: 600 });
  await etcd.call("put", { key: "session", lease: LEASE });
  await command(node, `lease revoke ${(await kv.get("session"))?.lease}`);
  assertEquals((await etcd.call("timeToLive", { ID: LEASE })).TTL, "-1");
  assertEquals(await kv.get("session"), null);
});

Deno.test(
  "etcd watches receive native writes, and native watches receive etcd writes",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const node = await site.start({ data: ":memory:" });
    const kv = site.connect(node);
    using etcd = new Gateway(node.url);
    using watch = etcd.stream("watch", { create_request: { key: "native" } });
    await watch.next();
    await kv.put("native", "one");
    assertEquals((await watch.next())?.events?.[0]?.kv.value, "one");

    for (const pair of LARGE) await etcd.call("put", pair);
    await etcd.call("deleteRange", ALL_KEYS);
    const seen = [];
    for await (const event of kv.watch({ prefix: "", revision: 3, prevKv: true })) {
      if (event.type === "put") seen.push(event.entry.bytes.length);
      if (event.type === "delete") seen.push(event.key.length);
      if (seen.length === 7) break;
    }
    assertEquals(seen, [8, 1_500_000, 1_500_000, 16_384, 11, 10, 6]);
  },
);

Deno.test("a role limits etcd's clients to its prefixes", async () => {
  await using site = new InProcessCluster();
  const { node, root, token } = await site.withTenant();
  using etcd = new Gateway(node.url, { token });
  const denied = "etcdserver: permission denied";
  assertEquals((await etcd.call("put", { key: "own/a" })).message, undefined);
  assertEquals((await etcd.call("range", prefix("own/"))).count, "1");
  assertEquals((await etcd.call("put", { key: "other" })).message, denied);
  assertEquals((await etcd.call("range", { key: "own/", range_end: "\0" })).message, denied);
  const nested = { request_txn: { failure: [{ request_range: { key: "other" } }] } };
  assertEquals((await etcd.call("txn", { success: [nested] })).message, denied);
  assertEquals((await etcd.call("compact", { revision: 2 })).message, denied);
  using watch = etcd.stream("watch", { create_request: prefix("own/") });
  await watch.next();
  await root.auth.revokeToken("tenant");
  assertEquals((await watch.next())?.canceled, true);
  assertEquals((await etcd.call("put", { key: "own/a" })).code, 16);
});

Deno.test("a full quota rejects etcd and native writes, and raises the NOSPACE alarm until space is freed", async () => {
  await using site = new InProcessCluster();
  const node = await site.start({ "data": ":memory:", "quota-bytes": `${2 ** 20}` });
  using etcd = new Gateway(node.url);
  const value = "v".repeat(100_000);
  let refusal;
  for (let at = 0; at < 20; at++) {
    refusal ??= (await etcd.call("put", { key: `fill/${at}`, value })).message;
  }
  assertEquals(refusal, "etcdserver: mvcc: database space exceeded");
  assertEquals(await outcomeOf(site.connect(node).put("native", value)), "quota_exceeded");
  assertStringIncludes(JSON.stringify((await etcd.call("alarm")).alarms), "NOSPACE");
  const revision = revisionOf(await etcd.call("deleteRange", ALL_KEYS));
  await etcd.call("compact", { revision });
  await until("room", async () => (await etcd.call("put", { key: "k", value })).code === undefined);
  assertEquals((await etcd.call("alarm")).alarms, undefined);
});

Deno.test(
  "etcd keys, values and deletions above the native limits survive restart, snapshot, backup and export",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    let node = await site.start();
    using etcd = new Gateway(node.url);
    await etcd.call("grant", { ID: LEASE, TTL: 600 });
    await etcd.call("put", { key: "session", lease: LEASE });
    for (const pair of [...LARGE, { key: "\xff\0" }]) await etcd.call("put", pair);
    const puts = Array.from({ length: 4_200 }, (_, at) => ({ request_put: { key: `many/${at}` } }));
    while (puts.length > 0) await etcd.call("txn", { success: puts.splice(0, 128) });
    const deletion = await etcd.call("deleteRange", prefix("many/"));
    assertEquals(deletion.deleted, "4200");
    const [records, before] = [await recordsOf(node), revisionOf(deletion) - 1];
    assertEquals(records.length, 5);

    for (const hasSnapshot of [false, true]) {
      if (hasSnapshot) await command(node, "snapshot take");
      await node.close();
      node = await site.start();
      assertEquals(await recordsOf(node), records);
      using again = new Gateway(node.url);
      const past = await again.call("range", { ...ALL_KEYS, revision: before, count_only: true });
      assertEquals(past.count, "4205");
    }

    await command(node, `snapshot save ${site.path("backup")}`);
    const place = ["--data", site.path("n2"), "--id", "n2", "--cluster", "n2=http://127.0.0.1:1"];
    assertEquals((await raftkv(["snapshot", "restore", site.path("backup"), ...place])).code, 0);
    assertEquals(await recordsOf(await site.start({ id: "n2" })), records);

    const empty = await site.start({ id: "n3", data: ":memory:" });
    assert(
      (await command(empty, "import -", await command(node, "export"))).includes("skipped 1 key"),
    );
    const pairsOf = (all: typeof records) => all.map(({ key, value }) => [key, value]);
    assertEquals(pairsOf(await recordsOf(empty)), pairsOf(records.filter(({ lease }) => !lease)));
  },
);

Deno.test("native list, search, diff, audit and watch calls handle etcd keys that are oversized or not UTF-8", async () => {
  await using site = new InProcessCluster();
  const node = await site.start(site.closed);
  const kv = site.connect(node, { token: site.root }) as Client;
  using etcd = new Gateway(node.url, { token: site.root });
  await command(node, `audit enable --token-file ${site.path("root.token")}`);
  const names = ["k".repeat(16_384), "k\udcfe", "k\udcff"];
  await etcd.call("grant", { ID: 7, TTL: 600 });
  const { revision } = await kv.put("other", 1);
  for (const key of names) await etcd.call("put", { key: unescapeBytes(key), lease: 7 });
  const keysOf = (items: readonly { key: string }[]) => items.map(({ key }) => key);
  assertEquals(keysOf(await Array.fromAsync(kv.list({ prefix: "k", pageSize: 1 }))), names);
  assertEquals(keysOf((await kv.search({ contains: "k" })).items), names);
  for (const [at, startAfter] of names.entries()) {
    const { items } = await kv.folder({ prefix: "k", startAfter });
    assertEquals(keysOf(items), names.slice(at + 1));
  }
  const texts = [
    JSON.stringify(await kv.changes({})),
    JSON.stringify(await kv.diff({ from: revision })),
    await new Response(await kv.auditLog()).text(),
    await command(node, `list --token-file ${site.path("root.token")}`),
  ];
  for (const text of texts) assertStringIncludes(text, "k\\udcff");
  assertEquals((await kv.deleteRange({ prefix: "k" })).deleted, 3);
  const deleted = [];
  for await (const event of kv.watch({ prefix: "k", revision: revision + 4 })) {
    if (event.type === "delete" && deleted.push(event.key) === names.length) break;
  }
  assertEquals(deleted, names);
});
