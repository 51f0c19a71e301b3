// The quota and the history of a node, as its settings and its clients see them.

import {
  assert,
  assertEquals,
  assertLess,
  assertLessOrEqual,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { KvError } from "@raftkv/client";
import { openKv } from "@raftkv/denokv";
import { type EmbeddedKv, RaftKV } from "@raftkv/embed";
import { planCluster } from "../../../cli/commands/cluster/plan.ts";
import {
  fitToMemory,
  loadNodeConfig,
  snapshotLogBytesMinOf,
} from "../../../server/config/config.ts";
import { withSockets } from "../../client/denokv/transports.ts";
import { openRemote } from "../../support/harness/protocols/open_deno_kv.ts";
import { until } from "../../support/harness/until.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { connect } from "../ws_client.ts";

const MIB = 2 ** 20;
const VALUE = "v".repeat(16_000);
const SMALL = { directory: ":memory:", listen: "127.0.0.1:0", settings: { "quota-bytes": MIB } };

/** Sends twice the quota at once. Returns the number of stored keys. */
async function fill(kv: EmbeddedKv): Promise<number> {
  const puts = Array.from({ length: 130 }, (_, at) => kv.put(`fill/${at}`, VALUE));
  const ends = await Promise.allSettled(puts);
  for (const end of ends) {
    if (end.status === "fulfilled") continue;
    assertEquals([end.reason.code, end.reason.outcome], ["quota_exceeded", "not_applied"]);
  }
  return ends.filter(({ status }) => status === "fulfilled").length;
}

async function send(kv: EmbeddedKv, path: string, init?: RequestInit): Promise<[number, string]> {
  const response = await fetch(`${kv.node.url}${path}`, init);
  return [response.status, await response.text()];
}

/** Returns the quota and the size of the log between snapshots, in MiB. */
function fitted(memoryMiB: number, heapMiB: number, flags = {}): number[] {
  const limits = { memoryBytes: memoryMiB * MIB, heapBytes: heapMiB * MIB, diskBytes: 0 };
  const config = fitToMemory(loadNodeConfig({ flags, env: {}, file: null }), limits);
  return [config.quotaBytes! / MIB, snapshotLogBytesMinOf(config) / MIB];
}

Deno.test("fitToMemory derives the default quota from memory and heap, which lowers the snapshot threshold of a node without a directory", () => {
  const data = ":memory:";
  assertEquals(fitted(1_024, 4_096), [135, 64]);
  assertEquals(fitted(1_024, 4_096, { data }), [135, 33.75]);
  assertEquals(fitted(65_536, 4_096, { data }), [1_322, 64]);
  assertEquals(fitted(65_536, 54, { data }), [8, 8]);
  assertEquals(fitted(65_536, 4_096, { data, "memory-bytes": "512MiB" }), [32, 8]);
});

Deno.test("an explicit snapshot threshold is never lowered, even if it equals the default", () => {
  for (const data of [":memory:", "data"]) {
    for (const mib of [64, 80]) {
      const flags = { data, "quota-bytes": "32MiB", "snapshot-log-bytes-min": `${mib}MiB` };
      assertEquals(fitted(512, 54, flags), [32, mib]);
    }
  }
});

Deno.test("planCluster divides the memory equally among the nodes of a local cluster", () => {
  assertEquals(planCluster({}, 3_000).nodes[0]!.args.slice(-2), ["--memory-share", "1000"]);
});

Deno.test("concurrent writes are rejected at the quota after a memory_high warning, and resume after a delete", async () => {
  const events: string[] = [];
  await using kv = await RaftKV.open({ ...SMALL, onEvent: ({ kind }) => events.push(kind) });
  await kv.put("large", "v".repeat(0.85 * MIB));
  assertEquals((await kv.status()).memory?.level, "high");
  const stored = await fill(kv);
  assertLessOrEqual((await kv.status()).memory!.usedBytes, MIB);
  assertEquals(events.filter((kind) => kind.startsWith("memory")), ["memory_high", "memory_full"]);
  const [, metrics] = await send(kv, "/metrics");
  assertStringIncludes(metrics, "raftkv_memory_full 1\n");
  assertStringIncludes(metrics, `raftkv_mvcc_keys ${stored + 1}\n`);
  await kv.delete("large");
  await kv.put("again", "v".repeat(0.85 * MIB));
});

Deno.test("a full store rejects growing writes over HTTP, WebSocket and Deno KV, but serves reads and deletes", async () => {
  await using kv = await RaftKV.open(SMALL);
  const named = { method: "PUT", body: '{"value":1}', headers: { "idempotency-key": "first" } };
  assertEquals((await send(kv, "/v1/kv/named", named))[0], 200);
  const grant = { method: "POST", body: '{"ttl":600}' };
  const lease = JSON.parse((await send(kv, "/v1/leases", grant))[1]).lease;
  await fill(kv);
  assertEquals((await send(kv, "/v1/kv/a", { method: "PUT", body: '{"value":1}' }))[0], 507);
  assertEquals((await send(kv, "/v1/leases", grant))[0], 507);
  await using socket = await connect(kv.node.url);
  assertEquals((await socket.ask({ op: "put", key: "a", value: 1 })).error.code, "quota_exceeded");
  using builtIn = await openRemote(kv.node.url);
  using own = await openKv({ endpoints: [kv.node.url] });
  const assertFull = async (database: Deno.Kv) => {
    await assertRejects(() => database.set(["a"], 1), Error, "memory quota");
    await assertRejects(() => database.atomic().sum(["a"], 1n).commit(), Error, "memory quota");
    await database.delete(["a"]);
  };
  for (const database of [builtIn, own]) await assertFull(database);
  await withSockets(async (transport) => {
    await using database = await transport.openKv({ endpoints: [kv.node.url], timeoutMs: 60_000 });
    await assertFull(database);
  });
  assertEquals((await send(kv, "/v1/kv/named", named))[0], 200);
  assertEquals((await send(kv, `/v1/leases/${lease}/keepalive`, { method: "POST" }))[0], 200);
  assertEquals((await kv.get("named"))?.version, 1);
});

Deno.test("repeated overwrites of one key never fail on the quota because of their history", async () => {
  await using kv = await RaftKV.open(SMALL);
  await kv.put("large", "v".repeat(0.8 * MIB));
  await Promise.all(Array.from({ length: 200 }, () => kv.put("hot", VALUE)));
  assertLessOrEqual((await kv.status()).memory!.usedBytes, MIB + 2 * VALUE.length);
});

Deno.test("a store above its quota opens for reads and deletes, and accepts puts again under a larger quota", async () => {
  using directory = new TemporaryDirectory();
  const open = (bytes: number) =>
    RaftKV.open({ directory: directory.path, settings: { "quota-bytes": bytes } });
  {
    await using kv = await open(4 * MIB);
    assertEquals(await fill(kv), 130);
  }
  {
    await using kv = await open(MIB);
    assert(await kv.get("fill/129"));
    await assertRejects(() => kv.put("a", 1), KvError, "memory quota");
    await kv.delete("fill/0");
  }
  await using kv = await open(4 * MIB);
  // A larger quota holds once the leader has committed it.
  await until("the new quota", async () => (await kv.status()).memory?.quotaBytes === 4 * MIB);
  await kv.put("a", 1);
});

Deno.test("a full single-node store reopened with a larger quota accepts writes immediately", async () => {
  using directory = new TemporaryDirectory();
  {
    await using kv = await RaftKV.open({ directory: directory.path, quotaBytes: MIB });
    assertLess(await fill(kv), 130);
  }
  await using kv = await RaftKV.open({ directory: directory.path, quotaBytes: 4 * MIB });
  assert(await kv.get("fill/0"));
  assertEquals((await kv.status()).memory?.quotaBytes, 4 * MIB);
  await kv.put("a", 1);
});

Deno.test("history-revisions-max and history-bytes-max each trigger automatic compaction", async () => {
  for (const settings of [{ "history-revisions-max": 2 }, { "history-bytes-max": 40_000 }]) {
    await using kv = await RaftKV.open({ directory: ":memory:", settings });
    for (let at = 0; at < 10; at++) await kv.put("hot", VALUE);
    await until("a compaction", async () => (await kv.status()).memory!.historyBytes <= 40_000);
  }
});
