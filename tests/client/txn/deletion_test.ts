// Only `all` deletes every key of a store or a namespace.

import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { connect, KvError, type Namespace, put, removeAll, when } from "@raftkv/client";
import { RaftKV } from "@raftkv/embed";
import { IN_MEMORY, InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { heavy } from "../../support/heavy.ts";

const PATIENT = { timeoutMs: 60_000 };
const REFUSED: readonly Readonly<Record<string, string | boolean>>[] = [
  {},
  { prefix: "" },
  { start: "" },
  { start: "\0" },
  { all: false },
  { all: false, prefix: "" },
  { all: true, prefix: "" },
  { all: true, prefix: "a" },
  { all: true, end: "b" },
];

async function fill(kv: Namespace): Promise<void> {
  await kv.txn().then(put("a", 1), put("b", 1), put("c", 1)).commit();
}

/** Returns an operation that has not passed the checks of `removeAll`. */
const unchecked = (json: Readonly<Record<string, unknown>>) => ({ json, read() {} });

Deno.test("a client and a namespace delete every key only with all", heavy, async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  for (const view of [kv, kv.namespace("shop")]) {
    await fill(view);
    for (const keys of REFUSED) {
      await assertRejects(() => view.deleteRange(keys), TypeError, "option all");
      assertThrows(() => removeAll(keys), TypeError, "option all");
      const txn = view.txn().then(unchecked({ delete: keys }));
      await assertRejects(() => txn.commit(), KvError, "all ");
    }
    await assertRejects(() => view.deleteRange({ all: "false" as never }), TypeError);
    assertEquals((await view.deleteRange({ start: "", end: "b" })).deleted, 1);
    assertEquals((await view.deleteRange({ start: "c", all: false })).deleted, 1);
    assertEquals((await view.deleteRange({ all: true })).deleted, 1);
  }
});

Deno.test("all in a namespace deletes no key outside it", heavy, async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  const shop = kv.namespace("shop");
  await fill(kv);
  await fill(shop);
  assertEquals((await shop.deleteRange({ all: true })).deleted, 3);
  await fill(shop);
  const { results } = await shop.txn().then(removeAll({ all: true }, { prevKv: true })).commit();
  assertEquals(results[0]?.prevKvs?.map(({ key }) => key), ["a", "b", "c"]);
  assertEquals(await kv.count(), 3);
});

Deno.test(
  "a node deletes every key only with all, also in a nested transaction",
  heavy,
  async () => {
    await using cluster = new InProcessCluster(IN_MEMORY);
    const { url } = await cluster.start({});
    for (const transport of [{}, { webSocket: false }] as const) {
      await using kv = connect({ endpoints: [url], ...PATIENT, ...transport });
      await fill(kv);
      for (const keys of REFUSED) {
        const query = new URLSearchParams(keys as Record<string, string>);
        const response = await fetch(`${url}/v1/kv?${query}`, { method: "DELETE" });
        assertEquals((await response.json()).error?.code, "invalid_argument", `${query}`);
        const nested = unchecked({ txn: { failure: [{ delete: keys }] } });
        const error = await assertRejects(() => kv.txn().then(nested).commit(), KvError, ".all ");
        assertEquals([error.code, error.outcome], ["invalid_body", "not_applied"]);
      }
      assertEquals((await kv.deleteRange({ all: true })).deleted, 3);
      await fill(kv);
      const txn = kv.txn().if(when("a").isMissing()).else(removeAll({ all: true }));
      assertEquals((await txn.commit()).results[0]?.deleted, 3);
    }
  },
);
