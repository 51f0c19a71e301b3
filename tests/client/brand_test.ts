// Two copies of the client in one program recognize each other's objects, and nothing else.

import { assert, assertEquals, assertRejects } from "@std/assert";
import * as own from "@raftkv/client";
import { RaftKV } from "@raftkv/embed";
import { heavy } from "../support/heavy.ts";
import { bundle } from "./contract/bundle.ts";

async function copyOf(path: string) {
  const script = await bundle(new URL(`../../client/${path}`, import.meta.url));
  return await import(`data:text/javascript;base64,${new TextEncoder().encode(script).toBase64()}`);
}

const DIGITS = "1285704473650888702";

Deno.test(
  "raw values and errors are recognized across two bundled copies of the client library",
  heavy,
  async () => {
    const other: typeof own = await copyOf("mod.ts");
    await using kv = await RaftKV.open({ directory: ":memory:", timeoutMs: 60_000 });
    await assertRejects(() => kv.increment("a", { max: 0 }), other.KvError);
    await kv.put("a", other.rawJson(DIGITS));
    await kv.put("b", [other.rawJson(DIGITS)]);
    const { raw } = (await kv.get("a"))!;
    await kv.txn().if(other.when("a").value("=", raw)).then(other.put("c", raw)).commit();
    await kv.register("d", other.rawJson(DIGITS));
    const stored = await Array.fromAsync(kv.list(), ({ raw }) => raw.json);
    assertEquals(stored, [DIGITS, `[${DIGITS}]`, DIGITS, DIGITS]);

    class OwnError extends other.KvError {}
    const detail = { code: "timeout", retryable: true, outcome: "unknown" } as const;
    const classes = { ...other, OwnError };
    const classesOf = (value: unknown) =>
      (["KvError", "ClaimLostError", "SchemaError", "RawValue", "OwnError"] as const)
        .filter((name) => value instanceof classes[name]);
    assertEquals(classesOf(new own.KvError("", detail)), ["KvError"]);
    assertEquals(classesOf(new own.ClaimLostError("", "paused")), ["KvError", "ClaimLostError"]);
    assertEquals(classesOf(new own.SchemaError("", [])), ["SchemaError"]);
    assertEquals(classesOf(new OwnError("", detail)), ["KvError", "OwnError"]);
    assertEquals([null, undefined, "KvError", new Error()].flatMap(classesOf), []);
  },
);

Deno.test("a plain object that imitates a RawValue is stored as ordinary JSON", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", timeoutMs: 60_000 });
  const text = '{"json":"1","raftkv.RawValue":true,"Symbol(raftkv.RawValue)":true}';
  await kv.put("a", JSON.parse(text));
  assertEquals((await kv.get("a"))?.raw.json, text);
});

Deno.test("KvU64 and COMMIT_VERSIONSTAMP are recognized across copies of their modules", async () => {
  const copiesOf = (file: string) =>
    Promise.all([1, 2].map((copy) => import(`../../client/denokv/${file}?${copy}`)));
  const [first, second] = await copiesOf("kv_u64.ts");
  class Own extends first.KvU64 {}
  assert(new first.KvU64(1n) instanceof second.KvU64);
  assert(!(new first.KvU64(1n) instanceof Own) && !({ value: 1n } instanceof first.KvU64));
  const [one, other] = await copiesOf("atomic_builder.ts");
  assertEquals(one.COMMIT_VERSIONSTAMP, other.COMMIT_VERSIONSTAMP);
});
