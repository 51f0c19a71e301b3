// Watches, renewals, locks and elections of etcd's API, on one real node.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { type ClientCall, GrpcClient } from "../../support/harness/protocols/grpc_client.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";

const text = (bytes: Uint8Array | undefined) => new TextDecoder().decode(bytes);

async function startStore(settings = {}) {
  const kv = await RaftKV.open({ directory: ":memory:", listen: "127.0.0.1:0", settings });
  const grpc = new GrpcClient(kv.node.url!);
  const close = async () => {
    await grpc[Symbol.asyncDispose]();
    await kv.close();
  };
  const grant = async () => (await grpc.call("leaseGrant", { ttl: 60 })).id;
  const count = async (key: string, rangeEnd: string) =>
    (await grpc.call("range", { key, rangeEnd, countOnly: true })).count;
  return { kv, grpc, grant, count, [Symbol.asyncDispose]: close };
}

/** Reads responses until one reports progress for the whole stream. Returns it, and the events before. */
async function untilProgress(stream: ClientCall<"watch">) {
  const revisions: number[] = [];
  while (true) {
    const { watchId, events, header } = (await stream.next())!;
    if (watchId === -1) return { revisions, revision: Number(header!.revision) };
    revisions.push(...events.map(({ kv }) => Number(kv!.modRevision)));
  }
}

Deno.test(
  "a watch progress response comes after all events up to its revision and before any later event",
  heavy,
  async () => {
    await using store = await startStore();
    const { grpc } = store;
    // More revisions than a watch reads in one turn.
    for (let batch = 0; batch < 20; batch++) {
      await Promise.all(
        Array.from({ length: 20 }, (_, at) => grpc.call("put", { key: `a/${at}` })),
      );
    }
    const stream = grpc.open("watch");
    stream.send({ createRequest: { key: "idle", startRevision: 2 } });
    stream.send({ createRequest: { key: "a/", rangeEnd: "a0", startRevision: 2 } });
    const seen: number[] = [];
    for (let round = 0; round < 20; round++) {
      const writes = Array.from({ length: 5 }, () => grpc.call("put", { key: "a/more" }));
      const { revisions, revision } = await untilProgress(stream.send({ progressRequest: {} }));
      seen.push(...revisions);
      assertEquals(seen, Array.from({ length: revision - 1 }, (_, at) => at + 2));
      await Promise.all(writes);
    }
  },
);

Deno.test(
  "every watch event of a large DeleteRange has its prevKv, and the response is fragmented on request",
  heavy,
  async () => {
    await using store = await startStore();
    const { grpc } = store;
    const value = "v".repeat(700_000);
    for (let at = 0; at < 6; at++) await grpc.call("put", { key: `k/${at}`, value });
    const { header } = await grpc.call("deleteRange", { key: "k/", rangeEnd: "k0" });
    const watch = { key: "k/", rangeEnd: "k0", startRevision: header!.revision, prevKv: true };
    for (const [fragment, counts] of [[false, [6]], [true, [2, 2, 2]]] as const) {
      const stream = grpc.open("watch").send({ createRequest: { ...watch, fragment } });
      assert((await stream.next())!.created);
      for (const [at, count] of counts.entries()) {
        const response = (await stream.next())!;
        assertEquals(response.fragment, at < counts.length - 1);
        assertEquals(response.events.length, count);
        assert(response.events.every(({ prevKv }) => text(prevKv!.value) === value));
      }
    }
  },
);

Deno.test("a watch can start at the compact revision, and is canceled if it starts earlier", async () => {
  await using store = await startStore();
  const { grpc } = store;
  for (const value of "abc") await grpc.call("put", { key: "k", value });
  await grpc.call("compact", { revision: 3 });
  const first = async (startRevision: number) => {
    const stream = grpc.open("watch").send({ createRequest: { key: "k", startRevision } });
    await stream.next();
    const { canceled, compactRevision, events } = (await stream.next())!;
    return [canceled, compactRevision, events.map(({ kv }) => text(kv!.value))];
  };
  assertEquals([await first(2), await first(3)], [[true, 3, []], [false, 0, ["b", "c"]]]);
});

Deno.test("closing a Watch stream removes all of its watchers", async () => {
  await using store = await startStore();
  const stream = store.grpc.open("watch");
  for (let at = 0; at < 50; at++) await stream.send({ createRequest: { key: `${at}` } }).next();
  const watches = async () => {
    const metrics = await (await fetch(`${store.kv.node.url}/metrics`)).text();
    return Number(/^raftkv_mvcc_watchers (\d+)$/m.exec(metrics)![1]);
  };
  assertEquals(await watches(), 50);
  stream.stream.close();
  await until("the watches to end", async () => await watches() === 0);
});

Deno.test("LeaseKeepAlive responses come in request order, with TTL 0 for unknown leases", async () => {
  await using store = await startStore();
  const { grpc } = store;
  const ids = [-5, 2n ** 62n + 1n, 7];
  for (const id of ids.slice(0, 2)) await grpc.call("leaseGrant", { id, ttl: 60 });
  const asked = Array.from({ length: 600 }, (_, at) => ids[at % ids.length]!);
  const stream = grpc.open("leaseKeepAlive");
  for (const id of asked) stream.send({ id });
  stream.end();
  for (const id of asked) {
    const response = (await stream.next())!;
    assertEquals([response.id, response.ttl], [id, id === 7 ? 0 : 60]);
  }
  assertEquals(await stream.status(), "0");
});

Deno.test("concurrent Lock calls hold the lock one at a time", async () => {
  await using store = await startStore();
  let [holders, most] = [0, 0];
  await Promise.all(Array.from({ length: 20 }, async () => {
    const { key } = await store.grpc.call("lock", { name: "l", lease: await store.grant() });
    most = Math.max(most, ++holders);
    await store.count("l/", "l0");
    holders--;
    await store.grpc.call("unlock", { key });
  }));
  assertEquals(most, 1);
});

Deno.test("a repeated Lock call by the holder returns the same response without a new revision", async () => {
  await using store = await startStore();
  const request = { name: "l", lease: await store.grant() };
  assertEquals(await store.grpc.call("lock", request), await store.grpc.call("lock", request));
});

Deno.test("a Lock waiter that cancels or loses its lease leaves the queue without getting the lock", async () => {
  await using store = await startStore();
  const { grpc } = store;
  const queued = (count: number) =>
    until(`${count} contenders`, async () => await store.count("l/", "l0") === count);
  const { key } = await grpc.call("lock", { name: "l" });
  const leaving = grpc.open("lock").send({ name: "l" }).end();
  const id = await store.grant();
  const expired = assertRejects(
    () => grpc.call("lock", { name: "l", lease: id }),
    Error,
    "expired",
  );
  await queued(3);
  leaving.stream.close(8);
  await grpc.call("leaseRevoke", { id });
  await queued(1);
  await grpc.call("unlock", { key });
  await expired;
});

Deno.test("an election Observe stream reports each leader and each proclaimed value", async () => {
  await using store = await startStore();
  const { grpc } = store;
  await assertRejects(() => grpc.call("leader", { name: "e" }), Error, "election: no leader");
  const observer = grpc.open("observe").send({ name: "e" }).end();
  const observed = async () => text((await observer.next())!.kv!.value);
  const { leader } = await grpc.call("campaign", { name: "e", value: "a" });
  assertEquals(await observed(), "a");
  const next = grpc.call("campaign", { name: "e", value: "d" });
  for (const value of "bc") await grpc.call("proclaim", { leader, value });
  await grpc.call("resign", { leader });
  await next;
  assertEquals([await observed(), await observed(), await observed()], ["b", "c", "d"]);
  await assertRejects(() => grpc.call("proclaim", { leader }), Error, "election: not leader");
});
