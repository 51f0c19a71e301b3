// Folders and search treat the keys and values of a database as its programs see them.

import { assertEquals } from "@std/assert";
import { connect } from "@raftkv/client";
import { printKey } from "@raftkv/core/deno-kv";
import { openRemote } from "../../support/harness/protocols/open_deno_kv.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";

Deno.test("search matches the displayed form of Deno KV keys and values, and a full key also finds the keys under it", async () => {
  await using site = new InProcessCluster();
  const node = await site.start({ data: ":memory:" });
  using kv = await openRemote(node.url);
  await kv.set(["drinks", 1], { name: "Café noir", added: new Date(0) });
  await kv.set(["drinks", 1, "size"], { ml: 200 });
  await kv.set(["drinks", 12], [1n, `${"a".repeat(8_190)}☕ cup`]);
  await kv.set(["green tea"], [Uint8Array.of(77, 78)]);
  await using store = connect({ endpoints: [node.url] });
  const found = async (contains: string, options = {}) =>
    (await store.search({ contains, values: true, ...options })).items
      .map(({ key }) => printKey(key).slice("deno/default/".length));
  for (const text of ["Café", 'name: "Café noir"', "1970-01"]) {
    assertEquals(await found(text), ['["drinks", 1]']);
  }
  assertEquals(await found("Café", { values: false }), []);
  assertEquals(await found("green tea"), ['["green tea"]']);
  assertEquals([await found("77, 78"), await found("MN")], [[], ['["green tea"]']]);
  assertEquals(await found("ml: 2"), ['["drinks", 1, "size"]']);
  assertEquals(await found("aaa☕ cup"), ['["drinks", 12]']);
  for (const key of ['["drinks",1]', 'deno/default/["drinks", 1]']) {
    assertEquals(await found(key), ['["drinks", 1]', '["drinks", 1, "size"]']);
  }
  assertEquals(await found('deno/other/["drinks", 1]'), []);
  assertEquals(await found('"drinks"', { prefix: "deno/default/'drinks'/" }), []);
});

Deno.test("folder listing does not split a Deno KV key part at its slashes unless a delimiter is given", async () => {
  await using site = new InProcessCluster();
  const node = await site.start({ data: ":memory:" });
  using kv = await openRemote(node.url);
  for (const key of [["https://a.test/x"], ["https://a.test/y", 1], ["https://a.test/y", 2]]) {
    await kv.set(key, 1);
  }
  const prefix = "deno/default/";
  await using store = connect({ endpoints: [node.url] });
  const { folders, items } = await store.folder({ prefix });
  assertEquals(folders, [{ prefix: `${prefix}'https://a.test/y'/`, count: 2 }]);
  assertEquals(items.map(({ key }) => key), [`${prefix}'https://a.test/x'`]);
  const bytewise = await store.folder({ prefix, delimiter: "/" });
  assertEquals(bytewise.folders, [{ prefix: `${prefix}'https:/`, count: 3 }]);
});
