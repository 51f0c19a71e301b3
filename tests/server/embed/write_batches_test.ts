// Writes that are started together on an embedded store, compared with the same writes on Deno's own
// database, which applies them in the order in which they were started.

import { setImmediate } from "node:timers";
import { assertEquals, assertRejects } from "@std/assert";
import fc from "fast-check";
import * as z from "zod";
import { connect, type Kv, put, remove, removeAll, when } from "@raftkv/client";
import type { DenoKv } from "@raftkv/denokv";
import { RaftKV } from "@raftkv/embed";
import type { StoreNode } from "@raftkv/server/internal";
import { systemTimers } from "../../../client/time/timers.ts";
import { ownTransport } from "../../../server/embed/own_transport.ts";
import type { Wording } from "../../../server/embed/wording.ts";
import { heavy } from "../../support/heavy.ts";

const PATIENT = { timeoutMs: 600_000 };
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
  /** Starts a write, and resolves to whether its check has held. */
  write(write: Write, valueOf: (bytes: number) => string): Promise<boolean>;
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
      return (await write.commit()).ok;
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
        await (bytes === null ? kv.delete(name) : kv.put(name, valueOf(bytes), lifetime));
        return true;
      }
      const txn = kv.txn().if(...missing === null ? [] : [when(missing.join("/")).isMissing()]);
      // A transaction may not write a key twice, so the folder's range leaves that key out.
      const ranges = cleared === null ? [] : cleared !== key[0] ? [{ prefix: `${cleared}/` }] : [
        { start: `${cleared}/`, end: name },
        { start: `${name}!`, end: `${cleared}0` },
      ];
      const change = bytes === null ? remove(name) : put(name, valueOf(bytes), lifetime);
      return (await txn.then(...ranges.map((each) => removeAll(each)), change).commit()).succeeded;
    },
    read: async (key) => (await kv.get(key.join("/")))?.value ?? null,
  };
}

/** Starts all writes together. Returns their results, and the number of the write that each key has. */
async function outcomeOf(store: Store, batch: readonly Write[]): Promise<unknown> {
  const empty = { missing: null, cleared: null, bytes: null, expires: false };
  await Promise.all(KEYS.map((key) => store.write({ ...empty, key }, String)));
  const results = await Promise.all(
    batch.map((write, at) => store.write(write, (bytes) => `${at}`.padEnd(bytes))),
  );
  const values = await Promise.all(KEYS.map((key) => store.read(key)));
  return { results, values: values.map((value) => `${value}`.trimEnd()) };
}

async function compareWithDeno(store: Store): Promise<void> {
  using own = await Deno.openKv(":memory:");
  const model = denoKvStore(own as unknown as DenoKv, { isDenos: true });
  await fc.assert(
    fc.asyncProperty(someBatch, async (batch) => {
      assertEquals(await outcomeOf(store, batch), await outcomeOf(model, batch));
    }),
    { seed: 1, numRuns: 60 },
  );
}

Deno.test(
  "concurrent writes through RaftKV.openKv have the same results and final state as on Deno.openKv",
  heavy,
  async () => {
    await using kv = await RaftKV.openKv(PATIENT);
    await compareWithDeno(denoKvStore(kv));
  },
);

Deno.test(
  "concurrent writes through RaftKV.open have the same results and final state as on Deno.openKv",
  heavy,
  async () => {
    await using kv = await RaftKV.open(PATIENT);
    await compareWithDeno(nativeStore(kv));
  },
);

Deno.test("200 concurrent writes to one key commit in call order, beyond the client's limit of 64 in flight", async () => {
  await using kv = await RaftKV.openKv(PATIENT);
  const sizeOf = (at: number) => at % 50 === 0 ? 40_000 : 10;
  const results = await Promise.all(
    Array.from({ length: 200 }, (_, at) => kv.set(["key"], new Uint8Array(sizeOf(at)))),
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
    ...ownTransport(store.node as StoreNode, {} as Wording),
  });
  await kv.put("key", "first");
  const writes = Array.from({ length: 200 }, (_, at) => kv.put("key", at));
  skippedMs = HOUR_MS;
  writes.push(kv.put("key", "last"));
  const revisions = (await Promise.all(writes)).map(({ revision }) => revision);
  assertEquals(revisions, revisions.toSorted((a, b) => a - b));
});

Deno.test("a queued small write that is aborted before its turn is never sent to the node", async () => {
  await using kv = await RaftKV.open(PATIENT);
  await kv.put("key", "first");
  const api = Reflect.get(kv.node, "api") as { sendDirect(request: unknown): Promise<unknown> };
  const { sendDirect } = api;
  const [arrived, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  api.sendDirect = (request) => {
    arrived.resolve();
    return released.promise.then(() => sendDirect(request));
  };
  const caller = new AbortController();
  const held = kv.put("key", "held");
  const aborted = kv.put("key", "aborted", { signal: caller.signal });
  await arrived.promise;
  await new Promise((resolve) => setImmediate(resolve));
  caller.abort(new Error("Enough"));
  await assertRejects(() => aborted, Error, "Enough");
  released.resolve();
  await Promise.all([held, kv.put("other", 1)]);
  assertEquals((await kv.get("key"))?.value, "held");
});

Deno.test("a delete does not overtake a set that reads a Blob", async () => {
  await using kv = await RaftKV.openKv(PATIENT);
  await kv.set(["other"], 1);
  await Promise.all([kv.set(["key"], { file: new Blob(["text"]) }), kv.delete(["key"])]);
  assertEquals((await kv.get(["key"])).value, null);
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
