// Values of another realm, as a test under jsdom passes them.

import { runInNewContext } from "node:vm";
import { assertEquals, assertRejects } from "@std/assert";
import { put, when } from "@raftkv/client";
import { RaftKV } from "@raftkv/embed";

const PATIENT = { directory: ":memory:", timeoutMs: 60_000 };

Deno.test("a Uint8Array from another JavaScript realm is stored and compared as bytes", async () => {
  await using kv = await RaftKV.open(PATIENT);
  const bytes: Uint8Array = runInNewContext("new Uint8Array([0, 104, 255]).subarray(1)");
  await kv.put("a", bytes);
  await kv.txn().if(when("a").value("=", bytes)).then(put("b", bytes)).commit();
  for (const key of ["a", "b"]) assertEquals((await kv.get(key))?.bytes, Uint8Array.of(104, 255));
});

Deno.test("put rejects a Map, Set, Blob or other value that JSON turns into {}, even from another realm", async () => {
  await using kv = await RaftKV.open(PATIENT);
  const foreign = runInNewContext("[new Map([[1, 2]]), new Set([1]), new ArrayBuffer(1)]");
  for (const part of [...foreign, new Blob(["hi"]), new File(["hi"], "a"), new WeakMap()]) {
    for (const value of [part, { part }]) {
      await assertRejects(() => kv.put("a", value), TypeError, "JSON cannot represent");
    }
  }
  assertEquals(await kv.get("a"), null);
});
