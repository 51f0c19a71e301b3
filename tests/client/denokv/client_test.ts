// The client with the interface of Deno.Kv, beside the built-in one.

/// <reference lib="deno.unstable" />

import { assert, assertEquals, assertRejects, assertThrows } from "@std/assert";
import * as fc from "fast-check";
import { decodeKey, encodeKey } from "@raftkv/denokv/key";
import { KvError, KvU64, openKv, RaftKV } from "../../../mod.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { compareDatabases, KEY_PART } from "../../server/kv_connect/differential.ts";
import { openRemote } from "../../support/harness/protocols/open_deno_kv.ts";
import { Members } from "../../server/embed/member/members.ts";
import { contentOf, fillWithSamples } from "./samples.ts";
import { heavy } from "../../support/heavy.ts";
import { type TransportTest, variantsOf } from "./transports.ts";
import { quick } from "../../support/test_options.ts";

const PATIENT = { timeoutMs: 60_000 };

/** Registers a test without and with the WebSocket. */
function onBothTransports(name: string, body: TransportTest, options = quick): void {
  for (const [title, run] of variantsOf(name, body)) Deno.test(title, options, run);
}

onBothTransports(
  "random operations return the same results and cursors as Deno's built-in KV",
  async (transport) => {
    for (const seed of [1, 2]) {
      using reference = await Deno.openKv(":memory:");
      await using subject = await transport.openStore(PATIENT);
      const seen = await compareDatabases({ reference, subject }, { seed, steps: 200 });
      assert(Object.values(seen).every((count) => count > 0));
    }
  },
  heavy,
);

Deno.test(
  "random operations on a member return the same results and cursors as Deno's built-in KV",
  heavy,
  async () => {
    await using members = new Members();
    using reference = await Deno.openKv(":memory:");
    const subject = await (await members.start(0)).openKv();
    const seen = await compareDatabases({ reference, subject }, { seed: 3, steps: 200 });
    assert(Object.values(seen).every((count) => count > 0));
  },
);

Deno.test("keys round-trip through encodeKey and decodeKey, and decodeKey rejects malformed bytes", async () => {
  await fc.assert(
    fc.property(fc.array(KEY_PART), (key) => assertEquals(decodeKey(encodeKey(key)), key)),
  );
  for (const bytes of ["\x02a", "\x21\0", "\x1d", "\x7f"]) {
    assertThrows(() => decodeKey(bytes), TypeError);
  }
});

const LONG = "x".repeat(2_047);
const MISTAKES: readonly ((kv: Deno.Kv) => unknown)[] = [
  (kv) => kv.get([]),
  (kv) => kv.get([LONG]),
  (kv) => kv.get([LONG.slice(1)]),
  (kv) => kv.get([null as never]),
  (kv) => kv.get([kv.commitVersionstamp()]),
  (kv) => kv.set([], 1),
  (kv) => kv.set([LONG], 1),
  (kv) => kv.set([kv.commitVersionstamp()], 1),
  (kv) => kv.set(["a"], Symbol.iterator),
  (kv) => kv.set(["a"], 1, { expireIn: -1 }),
  (kv) => kv.set(["a"], 1, { expireIn: 2 ** 53 }),
  (kv) => kv.list({ start: ["a"] } as never),
  (kv) => kv.list({ prefix: [], start: [1], end: [2] }),
  (kv) => kv.list({ prefix: [] }).cursor,
  (kv) => kv.list({ prefix: [] }, { limit: 0 }),
  (kv) => kv.list({ prefix: [] }, { batchSize: 1.5 }),
  (kv) => kv.list({ prefix: [] }, { batchSize: 1_001 }).next(),
  (kv) => kv.list({ prefix: [] }, { cursor: "AA" }).next(),
  (kv) => kv.list({ prefix: [], start: [1] }, { cursor: "AA==" }).next(),
  (kv) => kv.list({ prefix: ["a"], start: ["a"] }).next(),
  (kv) => kv.list({ prefix: ["a"], end: ["b"] }).next(),
  (kv) => kv.atomic(),
  (kv) => kv.atomic().mutate({ type: "add" } as never),
  (kv) => kv.atomic().mutate({ type: "sum", key: [1] } as never),
  (kv) => kv.atomic().mutate({ type: "delete", key: [1], value: 1 } as never),
  (kv) => kv.atomic().mutate(...Array(1_001).fill({ type: "delete", key: [1] })).commit(),
  (kv) => kv.atomic().check(...Array(101).fill({ key: [1], versionstamp: null })).commit(),
  (kv) => kv.atomic().check({ key: [1], versionstamp: "1" }).commit(),
  (kv) => kv.atomic().set([1], "text").sum([1], 1n).commit(),
  (kv) => kv.watch(Array(11).fill([1])),
];

onBothTransports(
  "invalid calls throw or reject with the same error class and message as Deno's built-in KV",
  async (transport) => {
    using reference = await Deno.openKv(":memory:");
    await using subject = await transport.openStore(PATIENT);
    for (const mistake of MISTAKES) {
      const resultOn = (kv: Deno.Kv) => {
        try {
          return Promise.resolve(mistake(kv)).catch((error) => `rejects ${error}`);
        } catch (error) {
          return `throws ${error}`;
        }
      };
      assertEquals(await resultOn(subject), await resultOn(reference), `${mistake}`);
    }
    assertEquals(await subject.count({ prefix: [] }), 0);
  },
);

onBothTransports(
  "this client and Deno's built-in KV client read each other's keys and values",
  async (transport) => {
    using local = await Deno.openKv(":memory:");
    await fillWithSamples(local);
    await using denokv = await transport.openStore({
      ...PATIENT,
      listen: "127.0.0.1:0",
      database: "app",
    });
    using builtIn = await openRemote(`${denokv.node.url}/deno/app`);
    for (const [writer, reader] of [[denokv, builtIn], [builtIn, denokv]] as const) {
      await denokv.deletePrefix([]);
      await fillWithSamples(writer);
      assertEquals(await contentOf(reader), await contentOf(local));
    }
  },
);

onBothTransports(
  "commitVersionstamp() in a key is replaced by the versionstamp of the write",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    const { versionstamp } = await kv.set(["log", kv.commitVersionstamp()], 1);
    const keys = await Array.fromAsync(kv.keys({ prefix: [] }));
    assertEquals(keys, [{ key: ["log", versionstamp], versionstamp }]);
  },
);

onBothTransports("set accepts a value of 1 MiB and rejects a larger one", async (transport) => {
  await using kv = await transport.openStore(PATIENT);
  await kv.set(["large"], new Uint8Array(2 ** 20));
  await assertRejects(() => kv.set(["large"], new Uint8Array(2 ** 20 + 1)), TypeError, "too large");
  assertEquals((await kv.get<Uint8Array>(["large"])).value?.length, 2 ** 20);
});

onBothTransports(
  "deletePrefix deletes over 4,096 keys, but is rejected for that many in an atomic operation",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    for (let batch = 0; batch < 5; batch++) {
      const write = kv.atomic().set(["a"], 0).set(["ab", 1], 0);
      for (let index = 0; index < 820; index++) write.set(["a", batch, index], 0);
      await write.commit();
    }
    await assertRejects(() => kv.atomic().deletePrefix(["a"]).commit(), TypeError, "4,096");
    assertEquals(await kv.count({ prefix: ["a"] }), 4_100);
    assertEquals(await kv.count({ start: ["a", 1], end: ["a", 2, 5] }), 825);
    await kv.deletePrefix(["a"]);
    assertEquals(await Array.fromAsync(kv.keys({ prefix: [] }), ({ key }) => key), [["a"], [
      "ab",
      1,
    ]]);
  },
  heavy,
);

onBothTransports(
  "deletePrefix deletes the keys that grow most when they are stored",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    const parts = Array<boolean>(2_000).fill(false);
    await Promise.all(Array.from({ length: 300 }, (_, at) => kv.set(["a", at, ...parts], 0)));
    // This key is longer than any that a write may name.
    await kv.set(["a", LONG.slice(10), kv.commitVersionstamp()], 0);
    await kv.deletePrefix(["a"]);
    assertEquals(await kv.count({ prefix: [] }), 0);
  },
  heavy,
);

onBothTransports(
  "an atomic check compares versionstamps with =, !=, < and >",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    const [same, later] = [await kv.set(["a"], 1), await kv.set(["b"], 1)];
    const holding = async (versionstamp: string | null) => {
      const relations = [];
      for (const relation of ["=", "!=", "<", ">"] as const) {
        const { ok } = await kv.atomic().check({ key: ["a"], relation, versionstamp }).commit();
        if (ok) relations.push(relation);
      }
      return relations;
    };
    assertEquals(await holding(null), ["!=", ">"]);
    assertEquals(await holding(same.versionstamp), ["="]);
    assertEquals(await holding(later.versionstamp), ["!=", "<"]);
  },
);

onBothTransports(
  "expiresAt returns a key's expiry time, and an expired key is deleted",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    const startMs = Date.now();
    await kv.atomic().set([1], 0, { expireIn: 3.6e6 }).set([2], 0).set([3], 0, { expireIn: 0 })
      .commit();
    const setMs = Number(await kv.expiresAt([1])) - 3.6e6;
    assert(setMs >= startMs && setMs <= Date.now() + 1_000, `${setMs - startMs}`);
    assertEquals([await kv.expiresAt([2]), await kv.expiresAt([4])], [null, null]);
    await until("the key to expire", async () => await kv.count({ prefix: [] }) === 2);
  },
);

onBothTransports(
  "a watch yields current values and changes, and ends on cancel or when the database closes",
  async (transport) => {
    await using kv = await transport.openStore(PATIENT);
    const [reader, other] = [kv.watch([["a"], ["b"]]).getReader(), kv.watch([["c"]]).getReader()];
    const missing = (name: string) => ({ key: [name], value: null, versionstamp: null });
    assertEquals((await reader.read()).value, [missing("a"), missing("b")]);
    const { versionstamp } = await kv.set(["b"], 1n);
    assertEquals((await reader.read()).value, [missing("a"), {
      key: ["b"],
      value: 1n,
      versionstamp,
    }]);
    await other.read();
    await other.cancel();
    await kv.close();
    assert((await reader.read()).done);
  },
);

onBothTransports(
  "close finishes the current write, refuses the next, and frees the directory",
  async (transport) => {
    using directory = new TemporaryDirectory();
    const options = { ...PATIENT, directory: directory.path };
    const kv = await transport.openStore(options);
    await Promise.all([kv.set(["a"], 1), kv.close()]);
    assertEquals((await assertRejects(() => kv.set(["a"], 2), Error)).name, "BadResource");
    await using again = await transport.openStore(options);
    assertEquals((await again.get(["a"])).value, 1);
  },
);

onBothTransports(
  "an atomic write that is retried after a lost response is applied once",
  async (transport) => {
    await using store = await RaftKV.open({ directory: ":memory:", listen: "127.0.0.1:0" });
    let writes = 0;
    await using kv = await transport.openClient(store, {
      discover: true,
      intercept: async (url, send) => {
        const response = await send();
        if (url.includes("atomic_write") && ++writes < 3) throw new TypeError("Connection reset");
        return response;
      },
    });
    assert((await kv.atomic().check({ key: [1], versionstamp: null }).sum([1], 1n).commit()).ok);
    assert(writes >= 3);
    assertEquals((await kv.get([1])).value, new KvU64(1n));
  },
);

onBothTransports(
  "openKv authenticates with a token and TLS certificates, and rejects invalid options",
  async (transport) => {
    await using site = new InProcessCluster();
    const { url } = await site.start({ ...site.closed, ...site.tls });
    const options = { ...PATIENT, endpoints: [url], tls: site.certificates("client") };
    await using kv = await transport.openKv({ ...options, token: site.root });
    assert((await kv.set(["a"], 1)).ok);
    await using stranger = await transport.openKv(options);
    for (
      const request of [() => stranger.get(["a"]), () => stranger.watch([["a"]]).getReader().read()]
    ) {
      assertEquals((await assertRejects(request, KvError)).code, "unauthenticated");
    }
    await assertRejects(() => openKv({ ...options, database: ".." }), TypeError, 'database ".."');
    await assertRejects(() => openKv(url as never), TypeError, "Expected { endpoints");
  },
);
