// The keys of Deno KV in the store, and as people read and type them.

import { assertEquals, assertThrows } from "@std/assert";
import {
  denoKeyOf,
  endOfFolder,
  isHiddenFromPrograms,
  parseKey,
  printKey,
  storedKeyOf,
} from "@raftkv/core/deno-kv";
import type { KeyPart } from "@raftkv/core/kv-connect";
import * as fc from "fast-check";
import { KEY_PART } from "../../server/kv_connect/differential.ts";

const PARTS = fc.array(KEY_PART as fc.Arbitrary<KeyPart>, { minLength: 1, maxLength: 4 });

Deno.test("printKey shows a stored Deno KV key as a JavaScript array literal", () => {
  assertEquals(printKey("deno/app/'users'/21bff0(1)"), 'deno/app/["users", 1]');
  assertEquals(
    printKey("deno/app/$01ff/'é(20)(1b)'/13fa(-5n)/true"),
    'deno/app/[Uint8Array [1, 255], "é \\u001b", -5n, true]',
  );
});

Deno.test("keys round-trip through printKey and parseKey", async () => {
  await fc.assert(fc.property(PARTS, (parts) => {
    const key = { database: "app", parts };
    const stored = storedKeyOf(key);
    assertEquals(denoKeyOf(stored), key);
    assertEquals(storedKeyOf(parseKey(printKey(stored))!), stored);
  }));
});

Deno.test("endOfFolder treats each key part but the last as one folder, even if it contains slashes", async () => {
  await fc.assert(fc.property(PARTS, (parts) => {
    const key = storedKeyOf({ database: "app", parts });
    const folders = [];
    for (let at = "deno/".length; (at = endOfFolder(key, at)) > 0;) folders.push(key.slice(0, at));
    const prefixes = parts.map((_, at) => ({ database: "app", parts: parts.slice(0, at) }));
    assertEquals(folders, prefixes.map((prefix) => `${storedKeyOf(prefix)}/`));
  }));
  assertEquals(endOfFolder("it's/a", 0), 5);
});

Deno.test("a key that is not a valid Deno KV key prints unchanged, and is hidden if under a database's prefix", () => {
  for (const key of ["deno/app/'users'/31", "deno/app/", 'deno/app/["a"]', "deno/a", "a/'b'"]) {
    assertEquals([printKey(key), isHiddenFromPrograms(key)], [key, key.startsWith("deno/app/")]);
  }
});

Deno.test("parseKey accepts only a flat array of valid key parts", () => {
  assertEquals([parseKey('["a"]'), parseKey("deno/app/'a'")], [null, null]);
  assertEquals(parseKey("['a',]", "app"), { database: "app", parts: ["a"] });
  for (const text of ["[a]", "[[1]]", "[null]", "[1", "[1] 2", "[a: 1]", `[${1n << 2_040n}n]`]) {
    assertThrows(() => parseKey(`deno/app/${text}`), SyntaxError);
  }
});
