// Search in JSON that was written with more escapes than it needs.

import { assertEquals } from "@std/assert";
import * as fc from "fast-check";
import { withoutNeedlessEscapes } from "../../../server/operations/browse/readable_json.ts";
import { appUnderTest } from "../app_under_test.ts";

Deno.test("search matches and previews JSON values in both their unescaped and their stored form", async () => {
  const { put, request } = appUnderTest();
  await put("/kv/near", String.raw`{"value": ["K\u00F6ln \/ \ud83d\ude00"]}`);
  await put("/kv/far", `{"value": ["${"\\u0041".repeat(5_000)}R\\u0026D"]}`);
  await put("/kv/text", String.raw`{"value": "M\\u00fcnchen"}`);
  const previews = async (contains: string, values = "true") => {
    const query = new URLSearchParams({ contains, values, details: "true" });
    const { items } = await (await request(`/v1/search?${query}`)).json();
    return items.map(({ preview }: { preview: string }) => preview);
  };
  assertEquals(await previews("öln / 😀"), ['["Köln / 😀"]']);
  assertEquals(await previews("near"), ['["Köln / 😀"]']);
  assertEquals(await previews("u00F6"), [String.raw`["K\u00F6ln \/ \ud83d\ude00"]`]);
  assertEquals(await previews("R&D"), [`…${"A".repeat(20)}R&D"]`]);
  assertEquals(await previews("far", "false"), [`["${"A".repeat(118)}…`]);
  assertEquals(await previews("München"), []);
});

Deno.test("withoutNeedlessEscapes normalizes any escaped string to the form that JSON.stringify writes", async () => {
  const escape = fc.oneof(
    fc.nat(0x80),
    fc.nat(0xffff),
    fc.constantFrom(0x7ff, 0x800, 0xd7ff, 0xd800, 0xdbff, 0xdc00, 0xdfff, 0xe000, 0xffff),
  ).map((unit) => `\\u${unit.toString(16).padStart(4, "0")}`);
  const other = fc.constantFrom("\\\\", "\\/", "\\n", '\\"', "/", "u0041", "é");
  const parts = fc.array(fc.oneof(escape, other));
  await fc.assert(
    fc.property(parts, (each) => {
      const json = `"${each.join("")}"`;
      const value = new TextEncoder().encode(json);
      const readable = withoutNeedlessEscapes({ value, encoding: "json" }) ?? value;
      assertEquals(new TextDecoder().decode(readable), JSON.stringify(JSON.parse(json)));
    }),
    { numRuns: 2_000 },
  );
});
