// Writes that are started together on an embedded store, compared with the same writes on Deno's own
// database, which applies them in the order in which they were started.

import { setImmediate } from "node:timers";
import { assertEquals, assertObjectMatch, assertRejects } from "@std/assert";
import * as fc from "fast-check";
import * as z from "zod";
import { connect, type Kv, put, remove, removeAll, when } from "@raftkv/client";
import type { DirectResponse } from "@raftkv/core/api";
import type { DenoKv } from "@raftkv/denokv";
import { RaftKV } from "@raftkv/embed";
import type { RunningNode, StoreNode } from "@raftkv/server";
import { SESSION_WINDOW } from "../../../client/request/write_queue.ts";
import { systemTimers } from "../../../client/time/timers.ts";
import { OwnNode } from "../../../server/embed/in_process_transport.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";
import { heavy } from "../../support/heavy.ts";
import { Members } from "./member/members.ts";

const PATIENT = { directory: ":memory:", timeoutMs: 600_000 };
const FOLDERS = ["a", "b"] as const;
const NAMES = ["x", "y"] as const;
const KEYS = FOLDERS.flatMap((folder) => NAMES.map((name) => [folder, name] as const));
const HOUR_MS = 3_600_000;
/** Deno's own database takes no larger value, and its order does not depend on the size. */
const OWN_BYTES_MAX = 60_000;

type Key = typeof KEYS[number];

/** One atomic write: if `missing` does not exist, delete a folder, and then set or delete a key. */
interface Write {
  readonly missing: Key | null;
  readonly cleared: string | null;
  readonly key: Key;
  /** The size of the value; null to delete the key. */
  readonly bytes: number | null;
  readonly expires: boolean;
}

/** A store, reduced to these writes. The value of a write begins with its number. */
interface Store {
  /** Starts a write, and resolves to its position in the store's history; null if its check has failed. */
  write(write: Write, valueOf: (bytes: number) => string): Promise<bigint | null>;
  read(key: Key): Promise<unknown>;
}

const someKey = fc.constantFrom(...KEYS);
const rarely = <T>(arbitrary: fc.Arbitrary<T>) =>
  fc.oneof({ arbitrary, weight: 1 }, { arbitrary: fc.constant(null), weight: 3 });
const someBatch = fc.array(
  fc.record<Write>({
    missing: rarely(someKey),
    cleared: rarely(fc.constantFrom(...FOLDERS)),
    key: someKey,
    bytes: fc.constantFrom(null, null, 10, 3_000, 5_000, 12_000, 20_000, 40_000, 70_000, 1_000_000),
    expires: fc.boolean(),
  }),
  { minLength: 2, maxLength: 8 },
);

function denoKvStore(kv: Pick<DenoKv, "atomic" | "get">, { isDenos = false } = {}): Store {
  return {
    async write({ missing, cleared, key, bytes, expires }, valueOf) {
      const write = kv.atomic();
      if (missing !== null) write.check({ key: missing, versionstamp: null });
      if (cleared !== null && isDenos) NAMES.forEach((name) => write.delete([cleared, name]));
      else if (cleared !== null) write.deletePrefix([cleared]);
      if (bytes === null) write.delete(key);
      else {
        const value = valueOf(isDenos ? Math.min(bytes, OWN_BYTES_MAX) : bytes);
        write.set(key, value, expires ? { expireIn: HOUR_MS } : {});
      }
      const result = await write.commit();
      return result.ok ? BigInt(`0x${result.versionstamp}`) : null;
    },
    read: async (key) => (await kv.get(key)).value,
  };
}

function nativeStore(kv: Kv): Store {
  return {
    async write({ missing, cleared, key, bytes, expires }, valueOf) {
      const name = key.join("/");
      const lifetime = expires ? { ttl: HOUR_MS / 1_000 } : {};
      if (missing === null && cleared === null) {
        const write = bytes === null ? kv.delete(name) : kv.put(name, valueOf(bytes), lifetime);
        return BigInt((await write).revision);
      }
      const txn = kv.txn().if(...missing === null ? [] : [when(missing.join("/")).isMissing()]);
      // A transaction may not write a key twice, so the folder's range leaves that key out.
      const ranges = cleared === null ? [] : cleared !== key[0] ? [{ prefix: `${cleared}/` }] : [
        { start: `${cleared}/`, end: name },
        { start: `${name}!`, end: `${cleared}0` },
      ];
      const change = bytes === null ? remove(name) : put(name, valueOf(bytes), lifetime);
      const result = await txn.then(...ranges.map((each) => removeAll(each)), change).commit();
      return result.succeeded ? BigInt(result.revision) : null;
    },
    read: async (key) => (await kv.get(key.join("/")))?.value ?? null,
  };
}

/**
 * Starts all writes together. Returns which checks have held, the writes in the order in which they have
 * taken effect, and the number of the write that each key has.
 */
async function outcomeOf(store: Store, batch: readonly Write[]): Promise<unknown> {
  const empty = { missing: null, cleared: null, bytes: null, expires: false };
  await Promise.all(KEYS.map((key) => store.write({ ...empty, key }, String)));
  const results = await Promise.all(
    batch.map((write, at) => store.write(write, (bytes) => `${at}`.padEnd(bytes))),
  );
  const values = await Promise.all(KEYS.map((key) => store.read(key)));
  // A write that changes nothing shares the revision of the one before it, and sorting is stable.
  const order = [...results.keys()].filter((at) => results[at] !== null)
    .sort((a, b) => Number(results[a]! - results[b]!));
  return {
    held: results.map((each) => each !== null),
    order,
    values: values.map((value) => `${value}`.trimEnd()),
  };
}

async function compareWithDeno(store: Store): Promise<void> {
  using own = await Deno.openKv(":memory:");
  const model = denoKvStore(own as unknown as DenoKv, { isDenos: true });
  await fc.assert(
    fc.property(someBatch, async (batch) => {
      assertEquals(await outcomeOf(store, batch), await outcomeOf(model, batch));
    }),
    { seed: 1, numRuns: 60 },
  );
}

Deno.test(
  "concurrent writes through RaftKV.openKv have the same results, order and final state as on Deno.openKv",
  heavy,
  async () => {
    await using kv = await RaftKV.openKv(PATIENT);
    await compareWithDeno(denoKvStore(kv));
  },
);

Deno.test(
  "concurrent writes through RaftKV.open have the same results, order and final state as on Deno.openKv",
  heavy,
  async () => {
    await using kv = await RaftKV.open(PATIENT);
    await compareWithDeno(nativeStore(kv));
  },
);

Deno.test(
  "concurrent writes through startMember have the same results, order and final state as on Deno.openKv",
  heavy,
  async () => {
    await using members = new Members();
    const member = await members.start(0, { timeoutMs: PATIENT.timeoutMs });
    await compareWithDeno(denoKvStore(await member.openKv()));
    await compareWithDeno(nativeStore(member.kv));
  },
);

Deno.test("200 concurrent writes of different keys commit in call order, beyond the client's limit of 64 in flight", async () => {
  await using kv = await RaftKV.openKv(PATIENT);
  const sizeOf = (at: number) => at % 50 === 0 ? 40_000 : 10;
  const results = await Promise.all(
    Array.from({ length: 200 }, (_, at) => kv.set([at], new Uint8Array(sizeOf(at)))),
  );
  const versionstamps = results.map(({ versionstamp }) => versionstamp);
  assertEquals(versionstamps, versionstamps.toSorted());
});

Deno.test("concurrent writes all complete in call order if the client's session goes stale partway through", async () => {
  await using store = await RaftKV.open(PATIENT);
  let skippedMs = 0;
  await using kv = connect({
    endpoints: [store.node.url],
    discover: false,
    timeoutMs: 60_000,
    timers: { ...systemTimers, dateMs: () => Date.now() + skippedMs },
    ...new OwnNode(store.node as StoreNode).clientOptions(),
  });
  await kv.put("key", "first");
  const writes = Array.from({ length: 200 }, (_, at) => kv.put("key", at));
  skippedMs = HOUR_MS;
  writes.push(kv.put("key", "last"));
  const revisions = (await Promise.all(writes)).map(({ revision }) => revision);
  assertEquals(revisions, revisions.toSorted((a, b) => a - b));
});

/** Returns a further handle of an embedded node, whose time limits run in virtual time. */
function handleOf(node: RunningNode, time: VirtualTime): Kv {
  return connect({
    endpoints: [node.url],
    discover: false,
    timers: time,
    timeoutMs: PATIENT.timeoutMs,
    ...new OwnNode(node as StoreNode).clientOptions(),
  });
}

/** Delays a node's next proposal or HTTP request. `ended` resolves when that call has returned. */
function holdNextCall(node: RunningNode, way: "proposeThen" | "fetch") {
  const target = way === "fetch" ? node : (node as StoreNode).service;
  const original = Reflect.get(target, way).bind(target);
  const [arrived, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const ended = Promise.withResolvers<unknown>();
  Reflect.set(target, way, (...args: unknown[]) => {
    Reflect.set(target, way, original);
    arrived.resolve();
    ended.resolve(released.promise.then(() => original(...args)));
    return ended.promise;
  });
  return { arrived: arrived.promise, release: released.resolve, ended: ended.promise };
}

for (const bytes of [40_000, 300_000]) {
  for (const ending of ["is aborted", "times out"]) {
    Deno.test(`a put of ${bytes} bytes that ${ending} inside the node rejects at once, and does not overwrite the next`, async () => {
      await using store = await RaftKV.open(PATIENT);
      const time = new VirtualTime();
      await using kv = handleOf(store.node, time);
      await kv.put("draft", "first");
      const { arrived, release, ended } = holdNextCall(store.node, "proposeThen");
      const caller = new AbortController();
      // The client would try again after a longer time.
      const options = ending === "times out" ? { timeoutMs: 1 } : { signal: caller.signal };
      const draft = kv.put("draft", "x".repeat(bytes), options);
      await arrived;
      caller.abort(new Error("Enough"));
      await assertRejects(
        () => time.run(draft),
        Error,
        ending === "times out" ? "Gave up" : "Enough",
      );
      const newer = kv.put("draft", "newer");
      await time.settle();
      assertEquals((await store.get("draft"))?.value, "first");
      release();
      await Promise.all([newer, ended]);
      assertEquals((await store.get("draft"))?.value, "newer");
    });
  }
}

for (const [workers, bytes] of [[16, 500_000], [500, 2_000]] as const) {
  Deno.test(
    `increments beside ${workers} workers that put ${bytes} bytes wait only for earlier writes`,
    heavy,
    async () => {
      await using kv = await RaftKV.open(PATIENT);
      const revisions: Promise<number>[] = [];
      const started = (write: Promise<{ modRevision: number }>) => {
        revisions.push(write.then(({ modRevision }) => modRevision));
        return write;
      };
      await Promise.all(Array.from({ length: workers }, async (_, worker) => {
        for (let round = 0; round < 3; round++) {
          void started(kv.increment("visits"));
          await started(kv.put(`documents/${worker}`, "x".repeat(bytes)));
        }
      }));
      const inOrderOfStart = await Promise.all(revisions);
      assertEquals(inOrderOfStart, inOrderOfStart.toSorted((a, b) => a - b));
    },
  );
}

Deno.test("a burst of writes waits once for a watch that does not start, not once for each write", async () => {
  await using store = await RaftKV.open(PATIENT);
  const time = new VirtualTime();
  await using kv = handleOf(store.node, time);
  await kv.put("key", 0);
  const { arrived, release } = holdNextCall(store.node, "fetch");
  const event = kv.watch({ key: "key" })[Symbol.asyncIterator]().next();
  await arrived;
  const writes = [1, 2, 3].map((value) => kv.put("key", value));
  await time.pass(1_001);
  // The clock now stands still.
  await Promise.all(writes);
  release();
  assertObjectMatch({ ...(await time.run(event)).value }, { entry: { value: 1 } });
});

Deno.test("a write that is aborted while it waits for a sequence number is never sent to the node", async () => {
  await using kv = await RaftKV.open(PATIENT);
  await kv.put("key", "first");
  const { arrived, release } = holdNextCall(kv.node, "proposeThen");
  const caller = new AbortController();
  const held = Array.from({ length: SESSION_WINDOW }, () => kv.put("key", "held"));
  const aborted = kv.put("key", "aborted", { signal: caller.signal });
  await arrived;
  await new Promise((resolve) => setImmediate(resolve));
  caller.abort(new Error("Enough"));
  await assertRejects(() => aborted, Error, "Enough");
  release();
  await Promise.all([...held, kv.put("other", 1)]);
  assertEquals((await kv.get("key"))?.value, "held");
});

Deno.test("a write that waits in the node for its whole timeout is refused, and never applied", async () => {
  await using kv = await RaftKV.open(PATIENT);
  const send = (kv.node as StoreNode).api.openSession!();
  const put = (key: string, timeout: number) =>
    new Promise<DirectResponse>((resolve) =>
      send({ op: "put", fields: { key, value: 1, timeout, idempotencyKey: key } }, resolve)
    );
  const { release } = holdNextCall(kv.node, "proposeThen");
  const [held, late, patient] = [put("held", 60_000), put("late", 1), put("patient", 60_000)];
  assertObjectMatch((await late).error!, { code: "overloaded", outcome: "not_applied" });
  release();
  await Promise.all([held, patient]);
  assertEquals((await kv.listPage()).items.map(({ key }) => key), ["held", "patient"]);
});

Deno.test("a renewal, a revocation and a read do not wait for a write that hangs in the node", async () => {
  await using kv = await RaftKV.open(PATIENT);
  const lease = await kv.lease({ ttl: 600 });
  const { arrived, release } = holdNextCall(kv.node, "proposeThen");
  const held = kv.put("key", "held");
  await arrived;
  await using adopted = await kv.adoptLease(lease.id);
  await lease.revoke();
  assertEquals([await kv.leaseTime(adopted.id), await kv.get("key")], [null, null]);
  release();
  await held;
});

Deno.test("a delete does not overtake a set that reads a Blob", async () => {
  await using kv = await RaftKV.openKv(PATIENT);
  await kv.set(["other"], 1);
  await Promise.all([kv.set(["key"], { file: new Blob(["text"]) }), kv.delete(["key"])]);
  assertEquals((await kv.get(["key"])).value, null);
});

Deno.test("a set whose Blob cannot be stored rejects in its turn, and the writes behind it go on", async () => {
  await using kv = await RaftKV.openKv(PATIENT);
  const values = [...Array(100).fill(1), new Blob([new Uint8Array(2_000_000)]), 1];
  const results = await Promise.allSettled(values.map((value, at) => kv.set([at], value)));
  assertEquals(results.flatMap(({ status }, at) => status === "rejected" ? at : []), [100]);
});

Deno.test("deletePrefix does not overtake a large set of a versionstamped key", async () => {
  await using kv = await RaftKV.openKv(PATIENT);
  const key = ["log", kv.commitVersionstamp()];
  await kv.set(key, "first");
  await Promise.all([kv.set(key, "x".repeat(500_000)), kv.deletePrefix(["log"])]);
  assertEquals(await kv.count({ prefix: ["log"] }), 0);
});

Deno.test("a delete does not overtake a put of a collection with a synchronous schema", async () => {
  await using kv = await RaftKV.open(PATIENT);
  const drafts = kv.collection("drafts/", z.string());
  await Promise.all([drafts.put("a", "text"), drafts.delete("a")]);
  assertEquals(await drafts.get("a"), null);
});
