// Values, links, locks and prefixes as the dashboard reads them.

import { assertEquals, assertThrows } from "@std/assert";
import * as fc from "fast-check";
import { linesOfPrefixes, prefixesOfLines } from "../../../web/dashboard/access/prefixes.ts";
import {
  defaultDisplayFormat,
  draftOf,
  type Encoding,
  formatValue,
  parseDraft,
  valueFields,
} from "../../../web/dashboard/keys/value.ts";
import { convertDraftToForm } from "../../../web/dashboard/keys/conversion.ts";
import { displayNameInFolder } from "../../../web/dashboard/keys/names.ts";
import { locksAndElectionsOf } from "../../../web/dashboard/leases/queues.ts";
import { permittedPrefixesWithin } from "../../../web/dashboard/permissions.ts";
import { hrefOfKey, parseRoute } from "../../../web/dashboard/route.ts";
import { appUnderTest } from "../../server/app_under_test.ts";
import { heavy } from "../../support/heavy.ts";

const stored = (encoding: Encoding) => (text: string) => ({
  bytes: new TextEncoder().encode(text),
  encoding,
});

Deno.test(
  "a value opened in the editor and saved unchanged keeps its exact bytes and encoding",
  heavy,
  async () => {
    const { put, request } = appUnderTest();
    const values = fc.oneof(
      fc.string({ unit: fc.constantFrom(...'a"\\\r\n\t\0\ufeff\u202e') }).map(stored("text")),
      fc.json().map((json) => `{"b":${json},"1":1e400,"b":12345678901234567890}`).map(
        stored("json"),
      ),
      fc.constant(stored("json")('{"a":[1.5,"é"]}')),
      fc.constant(stored("json")('["\u2028","\\u00e9\\/"]')),
      fc.uint8Array({ size: "medium" }).map((bytes) => ({ bytes, encoding: "bytes" as const })),
    );
    await fc.assert(
      fc.property(values, fc.constantFrom("a", "deno/a/'b'"), async (value, key) => {
        await put("/v1/kv/a", `{${valueFields(parseDraft(draftOf(value, key)))}}`);
        const response = await request("/v1/kv/a", {
          headers: { accept: "application/octet-stream" },
        });
        assertEquals(await response.bytes(), value.bytes);
        assertEquals(response.headers.get("raftkv-encoding"), value.encoding);
      }),
    );
  },
);

Deno.test("convert shows a stored value as text, JSON or hex bytes, and rejects a lossy conversion", () => {
  const table: [Encoding, string, Encoding, string | undefined][] = [
    ["bytes", "hi", "text", "hi"],
    ["text", "12", "bytes", "31 32"],
    ["text", "a\r\n", "bytes", "61 0d 0a"],
    ["text", "a\r\n", "json", '"a\\r\\n"'],
    ["text", '"a"', "json", '"\\"a\\""'],
    ["text", "12", "json", "12"],
    ["json", "[1,2]", "text", "[1,2]"],
    ["bytes", "a\r\nb\n", "text", "a\nb\n"],
    ["bytes", "a\rb", "text", undefined],
    ["bytes", "\0", "text", undefined],
  ];
  for (const [from, text, to, shown] of table) {
    const value = stored(from)(text);
    assertEquals(
      convertDraftToForm({ draft: draftOf(value, "a"), stored: value }, to)?.text,
      shown,
    );
  }
});

Deno.test("switching a new draft's format keeps typed JSON or hex as typed, and decodes it when switching to text", () => {
  const table: [Encoding, string, Encoding, string | undefined][] = [
    ["text", "[1,", "json", "[1,"],
    ["text", "00 ff", "bytes", "00 ff"],
    ["text", "hi", "bytes", "68 69"],
    ["json", '"a\\nb"', "text", "a\nb"],
    ["bytes", "68 69", "text", "hi"],
    ["bytes", "ff", "text", undefined],
  ];
  for (const [form, text, to, shown] of table) {
    assertEquals(convertDraftToForm({ draft: { text, form }, stored: null }, to)?.text, shown);
  }
});

Deno.test("JSON is shown without needless escapes", () => {
  assertEquals(formatValue(stored("json")('["\\u00e9\\/"]')), '[\n  "é/"\n]');
});

Deno.test("key names that differ only in whitespace are displayed differently", () => {
  assertEquals(
    ["a b", "a ", " a", "a  b", "a\u00a0b"].map((name) => displayNameInFolder("f/", `f/${name}`)),
    ["a b", '"a "', '" a"', '"a\\u0020 b"', '"a\\u00a0b"'],
  );
});

Deno.test("parseDraft throws SyntaxError for invalid hex or invalid JSON", () => {
  for (const text of ["0", "zz"]) {
    assertThrows(() => parseDraft({ text, form: "bytes" }), SyntaxError, "hexadecimal");
  }
  assertThrows(() => parseDraft({ text: `1,"ttl":1`, form: "json" }), SyntaxError, "not JSON");
});

Deno.test("bidirectional override characters in a value are displayed as escapes", () => {
  assertEquals(formatValue(stored("text")("a\n\u202eb")), `a\n"\\u202eb"`);
  assertEquals(formatValue(stored("json")(`["\u202e"]`)), `[\n  "\\u202e"\n]`);
});

Deno.test("binary values are shown as hexdump -C shows them, also if they are UTF-8", () => {
  const value = stored("text")("k8s\0\n\t\n\x02v1\x12\x03Pod\x12é");
  assertEquals(
    formatValue(value, defaultDisplayFormat(value, "a")),
    "00000000  6b 38 73 00 0a 09 0a 02  76 31 12 03 50 6f 64 12  |k8s.....v1..Pod.|\n" +
      "00000010  c3 a9                                             |..|",
  );
  assertEquals(formatValue(value, "text"), "k8s·····v1··Pod·é");
});

Deno.test("any ASCII key round-trips through a dashboard link, and a malformed link opens the default page", async () => {
  await fc.assert(fc.property(fc.string({ unit: "binary-ascii", minLength: 1 }), (key) => {
    assertEquals(parseRoute(new URL(hrefOfKey(key), "http://node.test").hash).key, key);
  }));
  assertEquals(parseRoute("#constructor?revision=-1&from=%"), parseRoute(""));
});

Deno.test("locksAndElectionsOf reports the key with the lowest createRevision as the lock holder", () => {
  const keys = Object.entries({ "a%2F/1": 9, "a%2F/2": 7, "%/3": 8, stray: 2 }).map((
    [rest, at],
  ) => (
    { key: `raftkv/locks/${rest}`, createRevision: at, modRevision: at, version: 1 }
  ));
  assertEquals(locksAndElectionsOf(keys), [
    { kind: "lock", name: "a/", holder: keys[1]!, waiting: 1 },
    { kind: "lock", name: "%", holder: keys[2]!, waiting: 0 },
  ]);
});

Deno.test("permittedPrefixesWithin returns a token's prefixes within a folder without overlaps", () => {
  assertEquals(permittedPrefixesWithin(["b", "a/x/", "a/"], ""), ["a/", "b"]);
  assertEquals(permittedPrefixesWithin(["b", "a/"], "a/y/"), ["a/y/"]);
});

Deno.test("a role's prefixes round-trip through the role editor's text lines", async () => {
  const prefix = fc.oneof(
    fc.string({ unit: fc.constantFrom(...'a* "\n\r\\') }),
    fc.constantFrom("deno/a/[1]", "deno/a/'b'/"),
  );
  await fc.assert(fc.property(fc.array(prefix), (prefixes) => {
    assertEquals(prefixesOfLines(linesOfPrefixes(prefixes)), prefixes);
  }));
});
