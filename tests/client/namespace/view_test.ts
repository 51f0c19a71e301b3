// How a view relates to the plain client of its store.

import { assert, assertEquals, assertRejects, assertThrows } from "@std/assert";
import { connect, KvError, put, removeAll, when } from "@raftkv/client";
import { RaftKV } from "@raftkv/embed";
import { withStore } from "../../support/client/virtual_store.ts";

const open = () => RaftKV.open({ directory: ":memory:", timeoutMs: 60_000 });

Deno.test("namespace() rejects invalid names, has no admin methods, and closes with its client", async () => {
  await using kv = await open();
  for (const name of ["", "a/b", "deno", "raftkv", undefined]) {
    assertThrows(() => kv.namespace(name!), TypeError);
  }
  const shop = kv.namespace("shop");
  assertEquals(["auth", "compact", "backup", "close", "node"].filter((name) => name in shop), []);
  await kv.close();
  await assertRejects(() => shop.get("a"), DOMException, "closed");
});

Deno.test("a namespace's keys, locks and elections are the plain client's with the namespace as a prefix", async () => {
  await using kv = await open();
  const shop = kv.namespace("shop");
  await shop.put("pageSize", 20);
  await shop.elect("scheduler", { value: "a", ttl: 600 });
  await kv.lock("shop/nightly", { ttl: 600 });
  assertEquals((await kv.get("shop/pageSize"))?.value, 20);
  assertEquals((await kv.elected("shop/scheduler"))?.value, "a");
  assertEquals([await shop.tryLock("nightly"), await kv.elected("scheduler")], [null, null]);
});

Deno.test("lock.held() works in any namespace, while a condition on lock.key works only on the plain client", async () => {
  await using kv = await open();
  const shop = kv.namespace("shop");
  for (const owner of [shop, kv]) {
    const lock = await owner.lock("nightly", { ttl: 600 });
    const holdsIn = (condition = lock.held()) =>
      Array.fromAsync(
        [shop, kv],
        async (each) => (await each.txn().if(condition).commit()).succeeded,
      );
    assertEquals(await holdsIn(), [true, true]);
    assertEquals(await holdsIn(when(lock.key).createRevision("=", lock.token)), [false, true]);
    await lock.release();
    assertEquals(await holdsIn(), [false, false]);
  }
});

Deno.test("no cursor, lease, extra option or nested transaction reaches keys outside a namespace", async () => {
  await using kv = await open();
  const shop = kv.namespace("shop");
  const lease = await shop.lease({ ttl: 600 });
  for (const key of ["a", "b", "shop/c"]) await kv.put(key, 1, { lease });
  assertEquals((await shop.leaseTime(lease.id))?.keys, ["c"]);
  await assertRejects(() => shop.count({ key: "a" } as object), TypeError, '"key"');
  const { cursor } = await kv.listPage({ limit: 1 });
  await assertRejects(() => shop.listPage({ cursor: cursor! }), KvError, "another list");
  const nested = { json: { txn: { success: [put("a", 2).json] } }, read() {} };
  await assertRejects(() => shop.txn().then(nested).commit(), KvError, "operation txn");
});

Deno.test("error messages of a namespace show keys without its prefix", async () => {
  const rootToken = "0123456789abcdef0123456789abcdef";
  await using root = await RaftKV.open({
    directory: ":memory:",
    rootToken,
    listen: "127.0.0.1:0",
    timeoutMs: 60_000,
  });
  const own = root.namespace("shop");
  const twice = own.txn().then(put("shop/a", 1), put("shop/a", 2));
  await assertRejects(() => twice.commit(), KvError, 'the key "shop/a" twice');
  const lock = await own.lock("nightly", { ttl: 600 });
  await root.delete(lock.key);
  await assertRejects(() => lock.release({ confirm: true }), KvError, "Lost the lock nightly:");

  await root.auth.putRole("other", { read: ["other/"], write: ["other/"] });
  const { token } = await root.auth.createToken("other", { roles: ["other"] });
  await using kv = connect({ endpoints: [root.node.url], token, timeoutMs: 60_000 });
  const shop = kv.namespace("shop");
  for (
    const call of [
      () => shop.put("a", 1),
      () => shop.update("a", () => 1),
      () => shop.watch({ prefix: "a" }).next(),
      () => shop.mirror("a"),
      () => shop.register("a", 1),
    ]
  ) {
    const { code, message } = await assertRejects(
      call,
      KvError,
      "In the namespace shop: The token",
    );
    assert(code === "permission_denied" && message.includes(' "a"'), message);
  }
});

Deno.test("updates of one key through a namespace and the plain client are serialized, without retries", async () => {
  // No turn runs out, however busy the machine is.
  const timers = { nowMs: () => 0, after: () => () => {} };
  await using store = await open();
  const fetch = (url: string, init: RequestInit) => store.node.fetch(new Request(url, init));
  await using kv = connect({ endpoints: [store.node.url], fetch, timers });
  let calls = 0;
  const inView = () => kv.namespace("shop").update("a", () => ++calls);
  await Promise.all([inView(), kv.update("shop/a", () => ++calls), inView()]);
  assertEquals(calls, 3);
});

Deno.test(
  "a namespace's mirror and registration keep working after a restart and a restore",
  () =>
    withStore(async (store) => {
      const { kv } = store.program();
      const shop = kv.namespace("shop");
      await kv.txn().then(put("shop/old", 1), put("shop0/other", 1)).commit();
      const backup = await store.backUp();
      const mirror = await shop.mirror("");
      assertEquals((await shop.register("api", 1)).key, "api");
      store.stop();
      store.start();
      await shop.delete("old");
      await store.until(() => `${[...mirror.state.keys()]}` === "api");
      await store.restore(backup);
      await store.until(() => `${[...mirror.state.keys()]}` === "api,old");
    }),
);

Deno.test("deleteRange in a namespace rejects a null start, end or prefix and deletes nothing", async () => {
  await using kv = await open();
  const shop = kv.namespace("shop");
  await shop.put("a", 1);
  for (const field of ["start", "end", "prefix"]) {
    await assertRejects(() => shop.deleteRange({ [field]: null }), TypeError, "null");
    assertThrows(() => removeAll({ [field]: null }), TypeError, "null");
  }
  assertEquals(await shop.count(), 1);
});
