// A collection reports and skips values that do not match its schema, at a real node.

import { assertEquals, assertRejects } from "@std/assert";
import { type Kv, SchemaError, type WatchEvent } from "@raftkv/client";
import { RaftKV } from "@raftkv/embed";
import * as z from "zod";

const PATIENT = { directory: ":memory:", timeoutMs: 60_000 };

/** Returns a collection of the ports `a` to `d`, of which `a` and `c` are invalid. */
async function portsOf(kv: Kv) {
  for (const [name, value] of Object.entries({ a: "x", b: 2, c: "x", d: 4 })) {
    await kv.put(`ports/${name}`, value);
  }
  const reported: string[] = [];
  const ports = kv.collection("ports/", z.int(), { onInvalid: ({ key }) => reported.push(key) });
  return { ports, reported };
}

/** Returns the next events of a watch as words. */
async function take(events: AsyncIterator<WatchEvent<number>>, count: number): Promise<string[]> {
  const seen = [];
  while (seen.length < count) {
    const event: WatchEvent<number> = (await events.next()).value;
    if (event.type === "reset") seen.push(`reset ${event.entries.map(({ key }) => key)}`);
    else if (event.type === "put") seen.push(`put ${event.entry.key}, was ${event.prevKv?.value}`);
    else if (event.type === "delete") seen.push(`delete ${event.key}, was ${event.prevKv?.value}`);
  }
  return seen;
}

Deno.test("with onInvalid, get and list skip invalid values, which do not count against maxItems", async () => {
  await using kv = await RaftKV.open(PATIENT);
  const { ports, reported } = await portsOf(kv);
  const names = (maxItems: number) => Array.fromAsync(ports.list({ maxItems }), ({ key }) => key);
  assertEquals([await names(Infinity), reported], [["b", "d"], ["a", "c"]]);
  assertEquals([await names(0), await names(1), await names(2)], [[], ["b"], ["b", "d"]]);
  assertEquals([await ports.get("a"), reported.at(-1)], [null, "a"]);
});

Deno.test("a collection watch emits a delete when a value becomes invalid, and a put when it is valid again", async () => {
  await using kv = await RaftKV.open(PATIENT);
  const { ports, reported } = await portsOf(kv);
  const events = ports.watch({ initial: true, prevKv: true });
  assertEquals(await take(events, 1), ["reset b,d"]);
  const { revision } = await kv.put("ports/b", "x");
  await ports.put("b", 3);
  assertEquals(await take(events, 2), ["delete b, was 2", "put b, was undefined"]);
  assertEquals(reported, ["a", "c", "b"]);
  await ports.delete("d");
  assertEquals(await take(ports.watch({ revision, only: "put" }), 1), ["put b, was undefined"]);
  assertEquals(await take(ports.watch({ revision, only: "delete" }), 2), [
    "delete b, was undefined",
    "delete d, was undefined",
  ]);
});

Deno.test("put and update throw SchemaError despite onInvalid, and so do reads if onInvalid is absent or rejects", async () => {
  await using kv = await RaftKV.open(PATIENT);
  const { ports } = await portsOf(kv);
  await assertRejects(() => ports.put("e", 0.5), SchemaError);
  await assertRejects(() => ports.update("a", () => 1), SchemaError);
  const onInvalid = (error: SchemaError) => Promise.reject(error);
  for (const options of [{}, { onInvalid }]) {
    const strict = kv.collection("ports/", z.int(), options);
    await assertRejects(() => Array.fromAsync(strict.list()), SchemaError);
    await assertRejects(() => strict.watch({ initial: true }).next(), SchemaError);
  }
});
