// The watch of a prefix, at a real node. The conformance suite has its ordinary use.

import { assert, assertEquals, assertRejects, assertThrows } from "@std/assert";
import { connect } from "@raftkv/client";
import { type DenoKv, type KvChange, KvError } from "@raftkv/denokv";
import { readAhead } from "../../../client/kv_connect/watch_frames.ts";
import { type Intercept, optionsOf } from "../../support/client/intercepted_client.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";
import { quick } from "../../support/test_options.ts";
import { type TransportTest, variantsOf } from "./transports.ts";

const PATIENT = { timeoutMs: 600_000 };

/** Registers a test without and with the WebSocket. */
function onBothTransports(name: string, body: TransportTest, options = quick): void {
  for (const [title, run] of variantsOf(name, body)) Deno.test(title, options, run);
}

/** Returns a function that reads the next events of a watch, each as its type and the last parts of its keys. */
function eventsOf(watch: ReadableStream<KvChange<unknown>>): (count?: number) => Promise<string[]> {
  const reader = watch.getReader();
  return (length = 1) =>
    Array.fromAsync({ length }, async () => {
      const event = (await reader.read()).value!;
      const entries = event.type === "reset" ? event.entries : [event];
      return `${event.type} ${entries.map(({ key }) => String(key.at(-1)))}`;
    });
}

async function fill(
  kv: DenoKv,
  { folder, count }: { folder: string; count: number },
): Promise<void> {
  for (let at = 0; at < count;) {
    const write = kv.atomic();
    do write.set([folder, at], at); while (++at % 1_000 > 0 && at < count);
    await write.commit();
  }
}

onBothTransports(
  "a watch has the writes that start after it, and not those that started before",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    const before = kv.set(["a", "before"], 1);
    const next = eventsOf(kv.watchPrefix(["a"]));
    await Promise.all([before, kv.set(["a", "after"], 1, { expireIn: 1 })]);
    assertEquals(await next(2), ["set after", "delete after"]);
  },
);

onBothTransports(
  "a write to a prefix waits until an earlier watch of it has its start",
  async (transport) => {
    await using store = await transport.openStore(PATIENT);
    const released = Promise.withResolvers<void>();
    const intercept: Intercept = (url, send) =>
      url.includes("snapshot_read") ? released.promise.then(send) : send();
    await using kv = await transport.openClient(store, { ...PATIENT, intercept });
    const next = eventsOf(kv.watchPrefix(["a"]));
    const written = kv.set(["a", 1], 1);
    await kv.set(["b", 1], 1);
    released.resolve();
    await written;
    await kv.set(["a", 2], 1);
    assertEquals(await next(), ["set 1"]);
  },
);

onBothTransports("a watch of all keys hides those of the queues", async (transport) => {
  await using kv = await transport.openStore(PATIENT);
  const write = kv.atomic();
  for (let at = 0; at < 999; at++) write.enqueue(at, { queue: "named" });
  await Promise.all([write.commit(), kv.enqueue(0), kv.set(["a"], 1), kv.set(["z"], 1)]);
  const next = eventsOf(kv.watchPrefix([], { initial: true }));
  assertEquals(await next(), ["reset a,z"]);
  await kv.atomic().enqueue(1).enqueue(1, { queue: "named" }).set(["zz"], 1).commit();
  assertEquals(await next(), ["set zz"]);
});

onBothTransports(
  "a watch continues with a reset after a compaction, or at a versionstamp of another store",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    await using native = connect(optionsOf(kv));
    const first = await kv.set(["a", 1], 1);
    await kv.set(["a", 2], 1);
    await kv.delete(["a", 1]);
    await native.compact((await native.put("other", 1)).revision);
    const watches = [first, { versionstamp: "00000000ffffffff0000" }].map((after) =>
      eventsOf(kv.watchPrefix(["a"], { after }))
    );
    for (const next of watches) assertEquals(await next(), ["reset 2"]);
    await kv.set(["a", 3], 1);
    for (const next of watches) assertEquals(await next(), ["set 3"]);
  },
);

onBothTransports(
  "the pages of a reset are of one revision, and begin again if that is compacted",
  async (transport) => {
    for (const compacts of [false, true]) {
      await using store = await transport.openStore(PATIENT);
      await using native = connect(optionsOf(store));
      await fill(store, { folder: "a", count: 1_500 });
      let pages = 0;
      const intercept: Intercept = async (url, send) => {
        if (url.includes("snapshot_read") && ++pages === 2) {
          await store.atomic().delete(["a", 0]).delete(["a", 1_400]).commit();
          if (compacts) await native.compact((await native.put("other", 1)).revision);
        }
        return await send();
      };
      await using kv = await transport.openClient(store, { ...PATIENT, intercept });
      const next = eventsOf(kv.watchPrefix(["a"], { initial: true }));
      assertEquals((await next())[0]!.split(",").length, compacts ? 1_498 : 1_500);
      await store.set(["a", "last"], 1);
      assertEquals(await next(compacts ? 1 : 3), [
        ...compacts ? [] : ["delete 0", "delete 1400"],
        "set last",
      ]);
    }
  },
  heavy,
);

onBothTransports("a reader that falls far behind misses nothing", async (transport) => {
  await using kv = await transport.openStore(PATIENT);
  const [slow, fast] = [eventsOf(kv.watchPrefix(["a"])), eventsOf(kv.watchPrefix(["a"]))];
  const expected = Array.from({ length: 60 }, (_, at) => `set ${at}`);
  for (const [at, event] of expected.entries()) {
    await kv.set(["a", at], new Uint8Array(100_000));
    assertEquals(await fast(), [event]);
  }
  assertEquals(await slow(expected.length), expected);
}, heavy);

Deno.test("a watch that reads ahead on a shared connection ends at its limit, and skips nothing", async () => {
  let sent = 0;
  async function* frames() {
    for (;;) yield await Promise.resolve(new Uint8Array(400_000).fill(sent++));
  }
  const read = readAhead(frames(), { keepsAll: true });
  const first = await read.next();
  await until("the limit", () => sent >= 4);
  assertEquals(
    [first.value![0], ...await Array.fromAsync(read, ([mark]) => mark)],
    Array.from({ length: sent }, (_, at) => at),
  );
});

onBothTransports(
  "one revision may change more keys than a write of Deno KV can",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    await fill(kv, { folder: "a", count: 7_000 });
    const next = eventsOf(kv.watchPrefix(["a"]));
    await kv.set(["a", "last"], 1);
    const [key, range_end] = ["deno/default/", "deno/default0"].map(btoa);
    const request = new Request(`${kv.node.url}/v3/kv/deleterange`, {
      method: "POST",
      body: JSON.stringify({ key, range_end }),
    });
    assertEquals((await (await kv.node.fetch(request)).json()).deleted, "7001");
    assertEquals(new Set(await next(7_002)).size, 7_002);
  },
  heavy,
);

onBothTransports(
  "a watch needs the permission of a list, and ends when it loses that",
  async (transport) => {
    await using store = await transport.openStore(PATIENT);
    await using root = connect(optionsOf(store));
    await root.auth.putRole("own", { read: ["deno/default/'own'/", "deno/default/'any'"] });
    const admin = (await root.auth.createToken("admin", { roles: ["root"] })).token;
    const { token } = await root.auth.createToken("own", { roles: ["own"] });
    await using withRights = connect(optionsOf(store, { token: admin }));
    await withRights.auth.configure({ enabled: true });
    await using kv = await transport.openClient(store, { token });
    const after = { versionstamp: "0".repeat(20) };
    for (const options of [{}, { initial: true }, { after }]) {
      assertEquals(
        (await assertRejects(eventsOf(kv.watchPrefix([], options)), KvError)).code,
        "permission_denied",
      );
    }
    const next = eventsOf(kv.watchPrefix(["own"], { after }));
    await withRights.put("deno/default/'own'/'a'", "text");
    assertEquals(await next(), ["set a"]);
    await withRights.auth.putRole("own", { read: [] });
    await withRights.put("deno/default/'own'/'b'", "secret");
    assertEquals((await assertRejects(next, KvError)).code, "permission_denied");
    await withRights.auth.configure({ enabled: false });
  },
);

onBothTransports(
  "a watch throws for a wrong argument, and ends with its database",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    assertThrows(() => kv.watchPrefix("a" as never), TypeError, "array");
    assertThrows(() => kv.watchPrefix([], { inital: true } as object), TypeError, "Unknown option");
    assertThrows(
      () => kv.watchPrefix([], { after: { versionstamp: "7" } }),
      TypeError,
      "versionstamp",
    );
    const reader = kv.watchPrefix([], { initial: true }).getReader();
    await reader.read();
    const [pending] = await Promise.all([reader.read(), kv.close()]);
    assert(pending.done);
    assertThrows(() => kv.watchPrefix([]), Error, "closed");
  },
);
