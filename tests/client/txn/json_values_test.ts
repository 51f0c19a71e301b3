// Every call that stores JSON accepts the same values, and refuses all that would come back changed.

import { Buffer } from "node:buffer";
import { runInNewContext } from "node:vm";
import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { put, rawJson, when } from "@raftkv/client";
import { defineStateMachine, RaftKV } from "@raftkv/embed";

const PATIENT = { directory: ":memory:", timeoutMs: 60_000 };
const ANY = {
  "~standard": { version: 1, vendor: "test", validate: (value: unknown) => ({ value }) },
} as const;
const MACHINE = defineStateMachine({
  initial: () => 0,
  apply: (state, _: unknown) => ({ state, result: null }),
  query: (state) => state,
});

class Point {
  x = 1;
  length(): number {
    return this.x;
  }
}

class Sealed {
  #secret = 1;
  get secret(): number {
    return this.#secret;
  }
}

/** Parts of a value, each with its name in the error. */
const REFUSED: readonly (readonly [unknown, string])[] = [
  [Uint8Array.of(7), "bytes"],
  [Buffer.of(7), "bytes"],
  [Float32Array.of(1.5), "bytes"],
  [new Date(NaN), "an invalid Date"],
  [runInNewContext("new Date(NaN)"), "an invalid Date"],
  [Object.assign(new Error("disk full"), { code: 28 }), "the Error"],
  [Object.assign(new Map([[1, 2]]), { name: "a" }), "the Map"],
  [/a/, "the RegExp"],
  [new Headers({ a: "1" }), "the Headers"],
  [new URLSearchParams("a=1"), "the URLSearchParams"],
  [[1].values(), "the Iterator"],
  [new Sealed(), "the Sealed"],
  [Object.assign(new Point(), { y: Infinity }), "Infinity"],
  [{ toJSON: () => [NaN] }, "NaN"],
  [() => 1, "a function"],
  [Symbol("a"), "a symbol"],
];

Deno.test("each call that stores JSON refuses a part that would come back changed", async () => {
  await using kv = await RaftKV.open(PATIENT);
  await using registration = await kv.register("r", 1, { ttl: 600 });
  const calls: readonly ((value: never) => unknown)[] = [
    (value) => kv.put("a", value),
    (value) => kv.namespace("shop").put("a", value),
    (value) => kv.update("r", () => value),
    (value) => kv.collection("c/", ANY).put("a", value),
    (value) => kv.register("a", value),
    (value) => registration.set(value),
    (value) => put("a", value),
    (value) => when("a").value("=", value),
    (value) => MACHINE.encode(value),
  ];
  for (const [part, name] of REFUSED) {
    for (const call of calls) {
      const store = async () => await call({ list: [{ part }] } as never);
      await assertRejects(store, TypeError, `JSON cannot represent ${name} at `, `${call}`);
    }
  }
  await assertRejects(() => kv.put("a", Float32Array.of(1) as never), TypeError, "bytes");
  await assertRejects(() => kv.elect("a", { value: [Buffer.of(1)] as never }), TypeError, "bytes");
  assertEquals((await kv.listPage()).items.map(({ key, value }) => [key, value]), [["r", 1]]);
});

Deno.test("put takes instances, dates and whatever has toJSON, and drops undefined properties", async () => {
  await using kv = await RaftKV.open(PATIENT);
  const shared = { a: null };
  const value = {
    point: new Point(),
    inherits: Object.create({ method() {} }),
    bare: Object.assign(Object.create(null), { a: 1 }),
    foreign: runInNewContext("({ list: [{}], at: new Date(0) })"),
    at: new Date(0),
    url: new URL("http://a.test"),
    twice: [shared, shared],
    id: rawJson("12345678901234567890"),
    dropped: undefined,
  };
  await kv.put("a", value as never);
  assertEquals(
    (await kv.get("a"))?.raw.json,
    '{"point":{"x":1},"inherits":{},"bare":{"a":1},' +
      '"foreign":{"list":[{}],"at":"1970-01-01T00:00:00.000Z"},"at":"1970-01-01T00:00:00.000Z",' +
      '"url":"http://a.test/","twice":[{"a":null},{"a":null}],"id":12345678901234567890}',
  );
});

Deno.test("a value with a cycle is refused", () => {
  const cycle: unknown[] = [];
  cycle.push({ cycle });
  assertThrows(() => put("a", cycle as never), TypeError, "circular");
});
