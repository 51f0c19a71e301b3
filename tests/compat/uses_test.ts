// Ordinary uses of each package as they stood with the first release. They must be checked and run as
// they are: a program of that time does not change with ours. New uses go to other files.

import { assert, assertEquals, assertRejects } from "@std/assert";
import {
  bytesOf,
  connect,
  get,
  increment,
  type Json,
  type Kv,
  KvError,
  put,
  range,
  remove,
  removeAll,
  type WatchEvent,
  when,
  whenCount,
  whenEvery,
} from "@raftkv/client";
import {
  type Entry,
  LIMITS,
  type LogIndex,
  type NodeId,
  pcg32,
  type Term,
  type Ticket,
} from "@raftkv/core";
import { encodeCommand, keyFromText, KvStateMachine } from "@raftkv/core/kv";
import { CommandRefused, defineStateMachine, RaftKV } from "@raftkv/embed";
import { ConfigError, loadNodeConfig, type NodeEvent, startNode } from "@raftkv/server";
import { KV, runSeed } from "@raftkv/sim";
import { DirectoryInUseError, openStore } from "@raftkv/storage";
import { MemoryVfs } from "@raftkv/storage/memory";
import { MemoryHub } from "@raftkv/transport/memory";
import { heavy } from "../support/heavy.ts";

const N1 = "n1" as NodeId;
const N2 = "n2" as NodeId;

Deno.test(
  "first-release usage still works: client key operations with their options and result fields",
  heavy,
  async () => {
    await using kv = await RaftKV.open();
    const written: {
      key: string;
      createRevision: number;
      modRevision: number;
      version: number;
      revision: number;
    } = await kv.put("a", { any: ["JSON", null] }, { ttl: 60, ifRevision: null, timeoutMs: 5_000 });
    const { modRevision } = await kv.put("a", "text", { ifRevision: written.modRevision });
    const refused = await assertRejects(() => kv.put("a", 1, { ifRevision: 1 }), KvError);
    const failure: { code: string; retryable: boolean; outcome: string } = refused;
    assertEquals(failure.code, "precondition_failed");
    assertEquals([failure.retryable, failure.outcome], [false, "not_applied"]);

    const found = await kv.get<string>("a", { consistency: "stale", revision: modRevision });
    const value: string | undefined = found?.value;
    assertEquals([value, found?.version, found?.revision], ["text", 2, modRevision]);
    await kv.put("bytes", Uint8Array.of(0, 255));
    const bytes = await kv.get("bytes");
    assertEquals(bytes && bytesOf(bytes), Uint8Array.of(0, 255));

    const seven = await kv.increment("n", { delta: 7, min: 0, max: 10 });
    const count: bigint = seven.value;
    assertEquals(count, 7n);
    await kv.update("n2", (before) => before === null ? 1 : 2);
    const keys: string[] = [];
    for await (const { key } of kv.list({ prefix: "", reverse: true, limit: 2 })) keys.push(key);
    assertEquals(keys, ["n2", "n", "bytes", "a"]);
    const page = await kv.listPage({ start: "a", end: "n", limit: 1 });
    assertEquals([page.items.length, typeof page.cursor, page.revision > 1], [1, "string", true]);
    assertEquals(await kv.count({ prefix: "n" }), 2);
    assertEquals((await kv.delete("a", { ifRevision: modRevision })).deleted, 1);
    assertEquals((await kv.deleteRange({ prefix: "n" })).deleted, 2);
    const { compactRevision } = await kv.compact(modRevision);
    assertEquals(compactRevision, modRevision);
  },
);

Deno.test("first-release usage still works: client transactions with typed results", async () => {
  await using kv = await RaftKV.open();
  const done = await kv.txn()
    .if(when("owner").isMissing(), whenCount({ prefix: "jobs/" }).is("=", 0))
    .then(put("owner", "me", { ttl: 60 }), increment("jobs", { delta: 2n }), get("owner"))
    .else(get("owner"))
    .commit();
  assert(done.succeeded);
  const [owner, jobs, read] = done.results;
  const parts: [number, bigint, Json | undefined] = [owner.version, jobs.value, read?.value];
  assertEquals(parts, [1, 2n, "me"]);
  const next = await kv.txn()
    .if(whenEvery({ prefix: "owner" }).version("=", 1), when("owner").value("=", "me"))
    .then(remove("owner"), range({ prefix: "jobs" }), removeAll({ prefix: "none" }))
    .commit();
  assertEquals(next.succeeded && next.results.length, 3);
});

Deno.test("first-release usage still works: client watches, leases, locks and elections", async () => {
  await using kv = await RaftKV.open();
  await kv.put("w/1", 1);
  const seen: WatchEvent[] = [];
  for await (const event of kv.watch({ prefix: "w/", initial: true, prevKv: true })) {
    seen.push(event);
    if (seen.length === 1) await kv.put("w/1", 2);
    if (event.type === "put") break;
  }
  assertEquals(seen.map(({ type }) => type), ["reset", "put"]);

  const lease = await kv.lease({ ttl: 60 });
  await kv.put("leased", true, { lease: lease.id });
  const left = await kv.leaseTime(lease.id);
  assertEquals([left?.grantedTtl, left?.keys], [60, ["leased"]]);
  assertEquals(await Array.fromAsync(kv.leases()), [lease.id]);
  await (await kv.adoptLease(lease.id)).revoke();
  assertEquals(await kv.get("leased"), null);
  await lease[Symbol.asyncDispose]();

  await using lock = await kv.lock("name", { ttl: 60, timeoutMs: 5_000 });
  await using leader = await kv.elect("job", { value: "here" });
  assertEquals([lock.token < leader.token, lock.signal.aborted], [true, false]);
  assertEquals(await kv.elected("job"), { value: "here", token: leader.token });
  const held = await kv.txn().if(lock.held()).then(put("guarded", 1)).commit();
  assertEquals(held.succeeded, true);
  await lock.release();
});

Deno.test("first-release usage still works: startNode and the client's cluster status methods", async () => {
  const events: NodeEvent["kind"][] = [];
  const flags = { listen: "127.0.0.1:0", data: ":memory:", "heartbeat-ms": "50" };
  const config = loadNodeConfig({ flags, env: {}, file: null });
  const node = await startNode(config, { onEvent: ({ kind }) => events.push(kind) });
  const kv: Kv = connect({ endpoints: [node.url], timeoutMs: 5_000, onClose: () => node.close() });
  const { id, url, term } = await kv.leader();
  assertEquals([id, url, term], [node.nodeId, node.url, 1]);
  const { leaderId, nodes } = await kv.status();
  assertEquals([leaderId, nodes[0]?.role, nodes[0]?.reachable], ["n1", "leader", true]);
  const { members, joint, committed } = await kv.members();
  assertEquals([members[0]?.role, joint, committed], ["voter", false, true]);
  assertEquals((await kv.health()).status, "ok");
  assertEquals((await node.fetch(new Request(`${node.url}/health`))).status, 200);
  await kv.close();
  await node.finished;
  assert(events.length > 0);
});

Deno.test("first-release usage still works: an embedded store on disk and a custom state machine", async () => {
  const directory = await Deno.makeTempDir({ prefix: "raftkv_" });
  {
    await using kv = await RaftKV.open({ directory, settings: { "heartbeat-ms": 50 } });
    await kv.put("kept", true);
    await assertRejects(() => RaftKV.open({ directory }), DirectoryInUseError);
    await assertRejects(() => RaftKV.open({ id: "no id" }), ConfigError);
  }
  await Deno.remove(directory, { recursive: true });

  const counter = defineStateMachine({
    initial: () => 0,
    apply: (state, { by }: { by: number }, { index, timeMs }) => {
      if (by < 0) throw new RangeError("Only upwards");
      return { state: state + by, result: index > 0 && timeMs > 0 };
    },
    query: (state) => state,
  });
  await using group = await RaftKV.openMachine(counter);
  assertEquals(await group.propose({ by: 2 }, { timeoutMs: 5_000 }), true);
  await assertRejects(() => group.propose({ by: -1 }), CommandRefused, "Only upwards");
  assertEquals(await group.query(), 2);
});

Deno.test("first-release usage still works: KvStateMachine without a node", () => {
  const machine = new KvStateMachine();
  const key = keyFromText("k");
  assert(key !== null);
  const value = new TextEncoder().encode("v");
  const payload = encodeCommand({
    kind: "commit",
    operations: [{ kind: "put", key, value, encoding: "text" }],
  });
  const at = { index: 1 as LogIndex, term: 1 as Term, timeMs: 1 };
  const result = machine.apply({ ...at, kind: "command", payload });
  assertEquals([result.kind, machine.revision, machine.get(key)?.value], ["committed", 2, value]);
  const [first, second] = [pcg32(1), pcg32(1)];
  assertEquals(first(), second());
  assertEquals([LIMITS.keyBytesMax, LIMITS.valueBytesMax], [2_048, 1_048_576]);
});

Deno.test("first-release usage still works: openStore across a crash, and the in-memory transport", async () => {
  const vfs = new MemoryVfs();
  const identity = { clusterId: "c", nodeId: N1 };
  const store = await openStore("data", { ...identity, vfs });
  const payload = Uint8Array.of(1);
  const at = { index: 1 as LogIndex, term: 1 as Term, timeMs: 0 };
  const entry: Entry = { ...at, kind: "command", payload };
  await store.append({ ticket: 1 as Ticket, hardState: null, entries: [entry], repairs: [] });
  vfs.crash();
  const again = await openStore("data", { ...identity, vfs });
  assertEquals(again.recovered.entries, [entry]);
  await again.close();

  const hub = new MemoryHub();
  const heard = Promise.withResolvers<Uint8Array>();
  const silent = { onPeerUp: () => {}, onPeerDown: () => {}, onMessage: () => {} };
  const one = hub.open(N1, silent);
  const two = hub.open(N2, { ...silent, onMessage: (_, message) => heard.resolve(message) });
  one.setPeers([{ id: N2, url: "http://two.test" }]);
  two.setPeers([{ id: N1, url: "http://one.test" }]);
  await Promise.resolve();
  one.send(N2, payload);
  assertEquals(await heard.promise, payload);
  for (const each of [one, two]) each.close();
});

Deno.test("first-release usage still works: the simulator's runSeed", heavy, async () => {
  const report = await runSeed(1, { workload: KV, stormMsMax: 500 });
  assertEquals([report.seed, report.violation, report.answered > 0], [1, null, true]);
});
