// A mirror shows whole revisions of a prefix from memory, and outlasts all that happens to the store.

import {
  assert,
  assertEquals,
  assertGreater,
  assertLess,
  assertRejects,
  assertStrictEquals,
} from "@std/assert";
import {
  connect,
  KvError,
  type Mirror,
  put,
  rawJson,
  remove,
  SchemaError,
  type Timers,
} from "@raftkv/client";
import { RaftKV } from "@raftkv/embed";
import * as z from "zod";
import { systemTimers } from "../../../client/time/timers.ts";
import { heavy } from "../../support/heavy.ts";
import { refusal } from "../../support/client/intercepted_client.ts";
import { withStore } from "../../support/client/virtual_store.ts";

function valuesOf<T>(mirror: Mirror<T>): Record<string, T> {
  return Object.fromEntries(mirror.state);
}

Deno.test("a mirror of an embedded store has immutable states, with keys in the store's order", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", timeoutMs: 60_000 });
  await kv.put("shop/\u{1F600}", 1);
  await kv.put("shopping", 2);
  const { revision } = await kv.put("shop/big", rawJson("9007199254740993"));
  await using mirror = await kv.mirror("shop/");
  const first = mirror.state;
  assertEquals([mirror.get("\u{1F600}"), mirror.get("ping")], [1, undefined]);
  assertEquals([first.revision, first.entry("big")?.modRevision], [revision, revision]);
  assertEquals([first.entry("big")?.raw.json, first.entry("x")], ["9007199254740993", undefined]);
  await kv.txn().then(put("shop/\uFFFD", 3), put("shop/a", 4), remove("shop/big")).commit();
  for await (const state of mirror.states()) if (state !== first) break;
  assertEquals([...mirror.state.keys()], ["a", "\uFFFD", "\u{1F600}"]);
  assertEquals([[...first.keys()], first.entry("a")], [["big", "\u{1F600}"], undefined]);
});

Deno.test("a mirror never exposes a partly applied transaction", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    // The pause lets readers run between the events of a revision.
    const slow = z.int().refine(() => store.pass(150).then(() => true));
    const mirror = await kv.collection("db/", slow).mirror();
    const states = Array.fromAsync(mirror.states(), (state) => [...state.values()]);
    for (const n of [1, 2]) await kv.txn().then(put("db/host", n), put("db/password", n)).commit();
    await store.until(() => {
      assertEquals(mirror.get("host"), mirror.get("password"));
      return mirror.get("host") === 2;
    });
    await mirror.close();
    assertEquals(await states, [[], [1, 1], [2, 2]]);
  }));

Deno.test("a mirror is updated only by its watch, and reading it sends no request", () =>
  withStore(async (store) => {
    const program = store.program();
    const mirror = await program.kv.mirror("db/");
    await store.pass(500);
    program.requests.length = 0;
    await store.program().kv.put("db/a", 1);
    await store.until(() => mirror.get("a") === 1);
    assertEquals(program.requests, []);
    program.intercept = (request, send) =>
      request.includes("watch") ? refusal("no_leader") : send();
    store.stop();
    store.start();
    await program.kv.put("db/a", 2);
    assertEquals(mirror.get("a"), 1);
  }));

Deno.test("states() skips to the newest state for a slow reader, and does not yield for unrelated writes", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    const mirror = await kv.mirror("db/");
    const states = mirror.states();
    assertEquals((await states.next()).value?.size, 0);
    for (const n of [1, 2, 3]) await kv.put("db/a", n);
    await store.until(() => mirror.get("a") === 3);
    assertEquals((await states.next()).value?.get("a"), 3);
    const next = states.next();
    await kv.put("other", 1);
    await store.pass(6_000);
    await mirror.close();
    assertEquals((await next).done, true);
  }));

Deno.test("mirror.state is built lazily: unchanged entries are visited only on its first read", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    await kv.put("db/quiet", 0);
    const mirror = await kv.mirror("db/");
    let visits = 0;
    Object.defineProperty(mirror.state.entry("quiet"), "value", { get: () => ++visits });
    for (const n of [1, 2, 3]) await kv.put("db/a", n);
    await store.until(() => mirror.get("a") === 3);
    assertEquals(visits, 0);
    assertStrictEquals(mirror.state, mirror.state);
    assertEquals(visits, 1);
  }));

Deno.test("a mirror keeps its state through an outage while ageMs grows", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    await kv.put("db/a", 1);
    const mirror = await kv.mirror("db/");
    await store.pass(12_000);
    assertLess(mirror.ageMs, 6_000);
    store.stop();
    await store.pass(20_000);
    assertEquals(valuesOf(mirror), { a: 1 });
    assertGreater(mirror.ageMs, 20_000);
    store.start();
    await kv.put("db/a", 2);
    await store.until(() => mirror.get("a") === 2);
    assertLess(mirror.ageMs, 1_000);
  }));

Deno.test("mirror() waits for a store that is down, unless it is aborted or the client closes", () =>
  withStore(async (store) => {
    await store.program().kv.put("db/a", 1);
    store.stop();
    const loading = store.program({ timeoutMs: 500 }).kv.mirror("db/");
    const { kv, timers } = store.program();
    const stop = new AbortController();
    const { signal } = stop;
    const aborted = assertRejects(() => kv.mirror("db/", { signal }), Error, "enough");
    const closed = assertRejects(() => kv.mirror("db/"), DOMException, "client is closed");
    await store.pass(3_000);
    stop.abort(new Error("enough"));
    await aborted;
    await assertRejects(() => kv.mirror("db/", { signal }), Error, "enough");
    await kv.close();
    await closed;
    assertEquals(timers.size, 0);
    store.start();
    assertEquals(valuesOf(await loading), { a: 1 });
  }));

Deno.test("a mirror resynchronizes after a compaction, a restore and a replacement by an empty store", () =>
  withStore(async (store) => {
    const program = store.program();
    const { kv } = store.program();
    await kv.put("db/old", 1);
    const backup = await store.backUp();
    const mirror = await program.kv.mirror("db/");
    program.intercept = () => refusal("no_leader");
    store.stop();
    store.start();
    await kv.delete("db/old");
    await kv.compact((await kv.put("db/new", 2)).revision);
    program.intercept = (_, send) => send();
    await store.until(() => mirror.get("new") === 2);
    assertEquals(valuesOf(mirror), { new: 2 });
    await store.restore(backup);
    await store.until(() => mirror.get("old") === 1);
    assertEquals(valuesOf(mirror), { old: 1 });
    store.replace();
    await store.until(() => mirror.state.size === 0);
    await store.program().kv.put("db/anew", 3);
    await store.until(() => mirror.get("anew") === 3);
  }));

Deno.test("permission_denied rejects mirror(), but an open mirror reports it and recovers", () =>
  withStore(async (store) => {
    const program = store.program();
    const mirror = await program.kv.mirror("db/");
    program.intercept = () => refusal("permission_denied");
    await assertRejects(() => program.kv.mirror("db/"), KvError);
    store.stop();
    store.start();
    await store.program().kv.put("db/a", 1);
    await store.until(() =>
      program.errors.some((each) => "code" in each && each.code === "permission_denied")
    );
    program.requests.length = 0;
    await store.pass(10_000);
    assertLess(program.requests.length, 50);
    program.intercept = (_, send) => send();
    await store.until(() => mirror.get("a") === 1);
  }));

Deno.test("close(), aborting the signal and closing the client each stop a mirror", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    for (const end of ["close", "signal", "client"]) {
      await kv.put("db/a", end);
      const program = store.program();
      const stop = new AbortController();
      const mirror = await program.kv.mirror("db/", { signal: stop.signal });
      const states = Array.fromAsync(mirror.states());
      await store.pass(500);
      if (end === "signal") stop.abort();
      else await (end === "close" ? mirror[Symbol.asyncDispose]() : program.kv.close());
      await kv.put("db/a", "later");
      await store.pass(500);
      assertEquals([(await states).length, mirror.get("a")], [1, end]);
      assertEquals([program.timers.size, program.errors], [0, []]);
    }
  }));

Deno.test("a collection's mirror holds the values as transformed by its schema", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    await kv.put("ports/api", "80");
    const mirror: Mirror<number> = await kv.collection("ports/", z.string().transform(Number))
      .mirror();
    assertEquals([mirror.get("api"), mirror.state.entry("api")?.raw.json], [80, '"80"']);
  }));

Deno.test("a value that fails the schema blocks all mirror updates until it is fixed or deleted", () =>
  withStore(async (store) => {
    const { kv, errors } = store.program();
    const ports = kv.collection("ports/", z.int());
    await ports.put("a", 1);
    const mirror = await ports.mirror();
    for (const mend of [() => ports.put("b", 2), () => ports.delete("b")]) {
      const before = mirror.state;
      const reading = assertRejects(() => Array.fromAsync(mirror.states()), SchemaError, '"b"');
      await kv.put("ports/b", "x");
      await reading;
      await assertRejects(() => ports.mirror(), SchemaError);
      await ports.put("a", before.get("a")! + 1);
      await store.pass(7_000);
      assertStrictEquals(mirror.state, before);
      assertGreater(mirror.ageMs, 7_000);
      await mend();
      await store.until(() => mirror.get("a") === before.get("a")! + 1);
    }
    assertEquals((await mirror.states().next()).value?.size, 1);
    assert(errors[0] instanceof SchemaError);
  }));

Deno.test("keys created and deleted while an invalid value blocks a mirror produce no new state", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    const mirror = await kv.collection("ports/", z.int()).mirror();
    const before = mirror.state;
    await kv.put("ports/a", "x");
    await kv.put("ports/b", 1);
    await kv.deletePrefix("ports/");
    await store.pass(1_000);
    assertStrictEquals(mirror.state, before);
  }));

Deno.test("with onInvalid, a mirror treats an invalid value as missing", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    await kv.txn().then(put("ports/a", "x"), put("ports/b", 2)).commit();
    const reported: string[] = [];
    const ports = kv.collection("ports/", z.int(), { onInvalid: ({ key }) => reported.push(key) });
    const mirror = await ports.mirror();
    assertEquals(valuesOf(mirror), { b: 2 });
    await kv.txn().then(put("ports/a", 1), put("ports/b", "x")).commit();
    await store.until(() => mirror.get("a") === 1);
    assertEquals([valuesOf(mirror), reported], [{ a: 1 }, ["a", "b"]]);
  }));

Deno.test("onInvalid can close the mirror, which then applies no more changes", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    let isClosed = false;
    const onInvalid = () => mirror.close().then(() => isClosed = true);
    const mirror: Mirror<number> = await kv.collection("ports/", z.int(), { onInvalid }).mirror();
    await kv.txn().then(put("ports/a", 1), put("ports/b", "x")).commit();
    await store.until(() => isClosed);
    await store.pass(500);
    assertEquals(valuesOf(mirror), {});
  }));

Deno.test("aborting the signal rejects mirror() while a schema validator hangs", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    await kv.put("ports/a", 1);
    const stop = new AbortController();
    const stuck = z.int().refine(() => new Promise(() => stop.abort(new Error("enough"))));
    const ports = kv.collection("ports/", stuck);
    await assertRejects(() => ports.mirror({ signal: stop.signal }), Error, "enough");
  }));

for (const transport of ["HTTP", "WebSocket"] as const) {
  Deno.test(
    `a mirror's ageMs keeps growing while its node has no leader (${transport})`,
    heavy,
    () =>
      withStore(async (store) => {
        const { kv } = store.program({}, transport);
        const mirror = await kv.mirror("db/");
        const others = [...store.site.members].slice(1);
        for (const machine of others) machine.kill();
        await store.pass(30_000);
        assertGreater(mirror.ageMs, 27_000);
        for (const machine of others) machine.start();
        // A busy watch gets no bookmarks.
        await store.until(() => kv.increment("db/a").then(() => mirror.ageMs < 1_000), 15_000);
      }, { joiners: 2 }),
  );
}

for (const slowPart of ["copy", "reader"]) {
  Deno.test(`a mirror with a backlog of changes yields to timers after each slow ${slowPart} step`, async () => {
    await using store = await RaftKV.open({ directory: ":memory:", timeoutMs: 60_000 });
    await store.put("db/quiet", 0);
    // Only the slow part takes time, and only a timer ends a stall.
    let [nowMs, steps, stepsMax] = [0, 0, 0];
    const work = () => {
      nowMs += 10;
      stepsMax = Math.max(stepsMax, ++steps);
    };
    const after: Timers["after"] = (delayMs, ring) =>
      systemTimers.after(delayMs, () => {
        steps = 0;
        ring();
      });
    await using kv = connect({
      endpoints: [store.node.url],
      fetch: (url, init) => store.node.fetch(new Request(url, init)),
      timers: { nowMs: () => nowMs, after },
      timeoutMs: 60_000,
    });
    const mirror = await kv.mirror("db/");
    const quiet = mirror.state.entry("quiet");
    if (slowPart === "copy") Object.defineProperty(quiet, "value", { get: work });
    const writing = Promise.all(Array.from({ length: 50 }, () => store.increment("db/a")));
    for await (const state of mirror.states()) {
      if (slowPart === "reader") work();
      if (Number(state.get("a")) === 50) break;
    }
    await writing;
    assertEquals(stepsMax, 1);
  });
}

Deno.test(
  "an exception in a validator marks the value invalid in an open mirror, but rejects mirror()",
  () =>
    withStore(async (store) => {
      const { kv, errors, requests } = store.program();
      const schema = z.string().transform((text) => new URL(text).host);
      const reported: Error[] = [];
      const lenient = kv.collection("urls/", schema, {
        onInvalid: (error) => reported.push(error),
      });
      const skipping = await lenient.mirror();
      const holding = await kv.collection("urls/", schema).mirror();
      await store.pass(500);
      requests.length = 0;
      await store.program().kv.txn().then(put("urls/a", "?"), put("urls/b", "http://b")).commit();
      await store.pass(3_000);
      assertEquals([valuesOf(skipping), valuesOf(holding), requests], [{ b: "b" }, {}, []]);
      for (const [error] of [reported, errors]) {
        assert(
          error instanceof SchemaError && error.key === "a" && error.cause instanceof TypeError,
        );
      }
      await assertRejects(() => lenient.get("a"), TypeError);
      await assertRejects(() => lenient.mirror(), TypeError);
      await kv.delete("urls/a");
      await store.until(() => holding.get("b") === "b");
    }),
);

Deno.test("a mirror blocked by an invalid value recovers after a restore removes that key", () =>
  withStore(async (store) => {
    const { kv, errors } = store.program();
    await kv.put("ports/a", 1);
    const backup = await store.backUp();
    await kv.put("ports/a", 2);
    const mirror = await kv.collection("ports/", z.int()).mirror();
    await kv.put("ports/b", "x");
    await store.until(() => errors.length > 0);
    await store.restore(backup);
    await store.until(() => mirror.get("a") === 1);
    assertEquals((await mirror.states().next()).value?.size, 1);
  }));
