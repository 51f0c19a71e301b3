// Cases for exact values: conditions compare the values read, and values are returned unchanged.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { get, parseRaw, put, rawJson, type RawValue, when } from "@raftkv/client";
import { type Case, fails } from "./case.ts";

export const EXACT_CASES: readonly Case[] = [
  {
    name: "exactly one of two racing ifUnchanged writes succeeds, even for a missing key",
    async run({ kv, prefix }) {
      const key = `${prefix}contended`;
      const race = async (seen: { readonly modRevision: number } | null) => {
        const writes = await Promise.allSettled(
          ["a", "b"].map((name) => kv.put(key, name, { ifUnchanged: seen })),
        );
        assertEquals(writes.filter(({ status }) => status === "fulfilled").length, 1);
        await fails("precondition_failed", () => kv.delete(key, { ifUnchanged: seen }));
      };
      await race(await kv.get(key));
      await race(await kv.get(key));
      await race(await kv.put(key, 0));
      await kv.put(key, 1);
      const found = await kv.get(key);
      const swap = () => kv.txn().if(when(key).isUnchanged(found)).then(put(key, 2)).commit();
      assertEquals([(await swap()).succeeded, (await swap()).succeeded], [true, false]);
    },
  },
  {
    name: "reading and rewriting a value preserves its exact JSON text or bytes",
    async run({ kv, prefix }) {
      const [key, copy] = [`${prefix}a`, `${prefix}b`];
      const texts = [
        "1285704473650888702",
        "-0",
        "1.0",
        "1e400",
        '"\\ud800x"',
        '{"b":1,"2":1.0,"a":[3.14159265358979323846,1e400],"a":{"value":"\\u0041"}}',
      ];
      const is = async (key: string, json: string) =>
        assertEquals((await kv.get(key))?.raw.json, json);
      for (const json of texts) {
        await kv.put(key, rawJson(json));
        const found = await kv.get(key);
        assert(found !== null);
        assertEquals([found.value, found.raw.json], [JSON.parse(json), json]);
        if (json !== '"\\ud800x"') assertEquals(found.bytes, new TextEncoder().encode(json));
        await kv.put(copy, found.raw);
        await is(copy, json);
        await kv.update(key, (found) => found?.value ?? null);
        await is(key, json);
        const read = await kv.txn().if(when(key).value("=", found.raw)).then(get(key)).commit();
        assert(read.succeeded);
        await kv.txn().then(put(copy, read.results[0]!.raw)).commit();
        await is(copy, json);
      }
      const logo = Uint8Array.of(0, 200, 3);
      await kv.put(key, logo);
      await kv.update(key, (found) => found?.value ?? null);
      for await (const { raw, bytes } of kv.list({ start: key, end: copy })) {
        assertEquals(bytes, logo);
        await kv.put(copy, raw);
      }
      assertEquals([(await kv.get(copy))?.encoding, (await kv.get(copy))?.bytes], ["base64", logo]);
      await kv.update(key, () => "text");
      assertEquals((await kv.get(key))?.encoding, undefined);
    },
  },
  {
    name: "updating one field preserves the exact digits of the other numbers",
    async run({ kv, prefix }) {
      const key = `${prefix}account`;
      await kv.put(key, { id: rawJson("1285704473650888702"), at: rawJson("-0"), visits: 1 });
      await kv.update(key, (found) => ({ ...found?.value as { visits: number }, visits: 2 }));
      assertEquals((await kv.get(key))?.raw.json, '{"id":1285704473650888702,"at":-0,"visits":2}');
      const found = await kv.get<{ id: number }>(key);
      assert(found !== null);
      await kv.put(key, { ids: [found.value.id] }, { ifUnchanged: found });
      assertEquals((await kv.get(key))?.raw.json, '{"ids":[1285704473650888702]}');
      // These two look the same to a program, which cannot know which of them is meant.
      await kv.put(key, rawJson("[9007199254740992,9007199254740993]"));
      await assertRejects(
        () => kv.update(key, (found) => (found?.value as number[]).slice(1)),
        TypeError,
      );
    },
  },
  {
    name: "values from parseRaw are stored and compared without losing precision",
    async run({ kv, prefix }) {
      const line = (key: string, value: string) => `{"key":"${prefix}${key}","value":${value}}`;
      const lines = [line("a", "1234567890123456789"), line("b", '"AAEC","encoding":"base64"')];
      for (const text of lines) {
        const { key, value } = parseRaw(text) as { key: string; value: RawValue };
        await kv.put(key, value);
        const stored = await kv.get(key);
        assertEquals([stored?.raw.json, stored?.encoding], [value.json, value.encoding]);
      }
      const matches = async (value: string) => {
        const compare = parseRaw(`{"target":"value",${line("a", value).slice(1)}`);
        const success = parseRaw(`{"put":${line("c", "-0")}}`);
        const operation = { json: success as Record<string, unknown>, read: () => null };
        const claim = kv.txn().if({ json: compare as Record<string, unknown> }).then(operation);
        return (await claim.commit()).succeeded;
      };
      assertEquals(await matches("1234567890123456788"), false);
      assertEquals(await matches("1234567890123456789"), true);
      assertEquals((await kv.get(`${prefix}c`))?.raw.json, "-0");
    },
  },
  {
    name: 'the keys "." and ".." work like any other key',
    async run({ kv, prefix }) {
      for (const key of [".", ".."]) {
        await kv.put(key, prefix);
        assertEquals((await kv.get(key))?.value, prefix);
        assertEquals((await kv.delete(key)).deleted, 1);
      }
    },
  },
];
