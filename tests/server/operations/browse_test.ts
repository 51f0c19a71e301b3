// Folders, sizes, search, changes and differences, compared with what plain lists say.

import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import * as fc from "fast-check";
import {
  ApiError,
  type FolderJson,
  type KeyValueJson,
  type OperationName,
  OPERATIONS,
} from "@raftkv/core/api";
import { KEY_FIRST, type KvReader } from "@raftkv/core/kv";
import { substringSearcher } from "../../../server/operations/browse/matcher.ts";
import { previewOf } from "../../../server/operations/browse/preview.ts";
import { Scan } from "../../../server/operations/browse/scan.ts";
import { assertDeclared } from "../response_schema.ts";
import { appUnderTest, assertFailure } from "../app_under_test.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { heavy } from "../../support/heavy.ts";

type Query = Readonly<Record<string, string | number | boolean>>;
type Write = readonly [key: string, value: string | null];

const text = (minLength: number, maxLength: number) =>
  fc.string({ unit: fc.constantFrom("a", "/", "0", "é"), minLength, maxLength });
const writes = fc.array(fc.tuple(text(1, 3), fc.option(text(0, 2), { freq: 3 })), {
  minLength: 30,
});
const revisions = fc.integer({ min: 1, max: 31 });
const scopes = fc.record({ prefix: text(0, 1), revision: revisions });
const RUNS = { numRuns: 40 };

/** Makes a revision of each write. Null deletes all keys with that prefix. */
async function storeAfter(all: readonly Write[]) {
  const app = appUnderTest();
  for (const [key, value] of all) {
    const success = [value === null ? { delete: { prefix: key } } : { put: { key, value } }];
    await app.request("/v1/txn", { method: "POST", body: JSON.stringify({ success }) });
  }
  const get = async (name: string, query: Query) => {
    const fields = new URLSearchParams(query as Record<string, string>);
    const answer = await (await app.request(`/v1/${name}?${fields}`)).json();
    if (name in OPERATIONS) assertDeclared(name as OperationName, answer);
    return answer;
  };
  const list = async (query: Query): Promise<KeyValueJson[]> => (await get("kv", query)).items;
  const pages = async (name: string, query: Query, position = "startAfter") => {
    const found = [await get(name, { ...query, limit: 2 })];
    while (found.at(-1).next !== null) {
      found.push(await get(name, { ...query, limit: 2, [position]: found.at(-1).next }));
    }
    return found;
  };
  /** Returns the same pages from the last one back, in the order of the list. */
  const pagesBack = async (name: string, query: Query) => {
    const found = (await pages(name, query)).slice(-1);
    while (found[0].previous !== undefined) {
      found.unshift(await get(name, { ...query, limit: 2, endBefore: found[0].previous }));
    }
    return found;
  };
  return { ...app, get, list, pages, pagesBack };
}

Deno.test(
  "the pages of /v1/folder list each key or subfolder once, with exact counts at any revision",
  heavy,
  () =>
    fc.assert(
      fc.property(writes, scopes, text(1, 2), async (all, scope, delimiter) => {
        const store = await storeAfter(all);
        const keys = await store.list({ ...scope, keysOnly: true });
        const groups = Map.groupBy(keys, ({ key }) => {
          const [name, ...rest] = key.slice(scope.prefix.length).split(delimiter);
          return rest.length === 0 ? null : scope.prefix + name + delimiter;
        });
        const pages = await store.pages("folder", { ...scope, delimiter });
        assertEquals(pages.flatMap(({ items }) => items), groups.get(null) ?? []);
        groups.delete(null);
        const folders = [...groups].map(([prefix, { length }]) => ({ prefix, count: length }));
        assertEquals(pages.flatMap(({ folders }) => folders), folders);
        for (const { count } of pages) assertEquals(count, keys.length);
      }),
      RUNS,
    ),
);

Deno.test(
  "a search finds the keys, and on request the values, that contain a text",
  heavy,
  () =>
    fc.assert(
      fc.property(writes, scopes, text(1, 2), async (all, scope, contains) => {
        const store = await storeAfter(all);
        for (const values of [false, true]) {
          const expected = (await store.list(scope)).filter(({ key, value }) =>
            key.includes(contains, scope.prefix.length) || (values && `${value}`.includes(contains))
          );
          const pages = await store.pages("search", { ...scope, contains, values });
          const found = pages.flatMap(({ items }) => items);
          assertEquals(found, expected.map(({ value: _, ...rest }) => rest));
        }
      }),
      RUNS,
    ),
);

Deno.test(
  "/v1/folder and /v1/search return the same pages forward and backward",
  heavy,
  () =>
    fc.assert(
      fc.property(writes, scopes, text(1, 2), fc.boolean(), async (all, scope, part, flag) => {
        const { pages, pagesBack } = await storeAfter(all);
        const folder = { ...scope, delimiter: part, collapse: flag };
        assertEquals(await pagesBack("folder", folder), await pages("folder", folder));
        const search = { ...scope, contains: part, values: flag };
        assertEquals(await pagesBack("search", search), await pages("search", search));
      }),
      RUNS,
    ),
);

Deno.test(
  "/v1/sizes matches the sums over a plain list and returns the largest children first",
  heavy,
  () =>
    fc.assert(
      fc.property(
        writes,
        scopes,
        fc.integer({ min: 1, max: 4 }),
        async (all, scope, limit) => {
          const store = await storeAfter(all);
          const keys = await store.list(scope);
          const sumsOf = (some: readonly KeyValueJson[]) => {
            const sum = (texts: unknown[]) => new TextEncoder().encode(texts.join("")).length;
            const sizeBytes = sum(some.map(({ value }) => value));
            const memoryBytes = sizeBytes + 2 * sum(some.map(({ key }) => key)) + 70 * some.length;
            return { count: some.length, sizeBytes, memoryBytes };
          };
          const groups = Map.groupBy(
            keys,
            ({ key }) => key.slice(0, key.indexOf("/", scope.prefix.length) + 1) || key,
          );
          const children = [...groups].map(([name, some]) => ({ name, ...sumsOf(some) }));
          const isFolder = ({ name }: { name: string }) =>
            name.endsWith("/") && name !== scope.prefix;
          const asFolder = ({ name, ...sums }: { name: string }) => ({ prefix: name, ...sums });
          const pages = await store.pages("folder", { ...scope, sizes: true });
          assertEquals(
            pages.flatMap(({ folders }) => folders),
            children.filter(isFolder).map(asFolder),
          );

          const largest = children.sort((a, b) => b.memoryBytes - a.memoryBytes).slice(0, limit);
          const { folders, items, ...total } = await store.get("sizes", { ...scope, limit });
          assertEquals(total, { ...sumsOf(keys), revision: scope.revision });
          assertEquals(folders, largest.filter(isFolder).map(asFolder));
          assertEquals(
            items.map(({ key }: KeyValueJson) => key),
            largest.filter((each) => !isFolder(each)).map(({ name }) => name),
          );
        },
      ),
      RUNS,
    ),
);

Deno.test("collapse=true skips folders with a single child, including the requested folder", async () => {
  const keys = ["/r/a/b/1", "/r/a/b/2", "/r/c/d/only", "/r/e/", "/r/e/f/1", "/r/g/1", "/r/g/2"];
  const store = await storeAfter([...keys.map((key) => [key, ""] as const), ["/r/g/2", null]]);
  const names = async (route: string, query: Query = {}) => {
    const { folders, items } = await store.get(route, { ...query, collapse: true });
    return [
      ...folders.map(({ prefix, count }: FolderJson) => `${prefix} ${count}`),
      ...items.map(({ key }: KeyValueJson) => key),
    ];
  };
  for (const route of ["folder", "sizes"]) {
    assertEquals(await names(route), ["/r/a/b/ 2", "/r/e/ 2", "/r/c/d/only", "/r/g/1"]);
    assertEquals(await names(route, { prefix: "/r/c" }), ["/r/c/d/only"]);
    assert((await names(route, { revision: 8 })).includes("/r/g/ 2"));
  }
});

Deno.test("previewOf returns one short line and extracts the readable parts of binary data", () => {
  const preview = (value: string | Uint8Array) =>
    previewOf({
      key: KEY_FIRST,
      value: typeof value === "string" ? new TextEncoder().encode(value) : value,
      encoding: "bytes",
      createRevision: 2,
      modRevision: 2,
      version: 1,
    });
  assertEquals(preview("a:\n  b: 1\n"), "a: b: 1");
  assertEquals(preview("☕".repeat(1_000)), `${"☕".repeat(120)}…`);
  assertEquals(preview(`a${" ".repeat(1_000)}b`), "a…");
  assertEquals(preview("k8s\0\n\t\n\x02v1\x12\x03Pod\x12\x05nginx\x1a\0"), "k8s Pod nginx");
  assertEquals(preview(Uint8Array.of(0, 0xff, 0x41)), "00 ff 41");
  assertEquals(preview(new Uint8Array(1_000)), `${"00 ".repeat(12).trim()}…`);
});

Deno.test("substringSearcher agrees with indexOf, including for patterns that overlap themselves", async () => {
  const word = (maxLength: number) =>
    fc.string({ unit: fc.constantFrom("a", "b"), minLength: 1, maxLength, size: "max" });
  const bytesOf = (each: string) => new TextEncoder().encode(each);
  await fc.assert(
    fc.property(
      word(60),
      word(8),
      (value, part) => substringSearcher(bytesOf(part))(bytesOf(value)) === value.indexOf(part),
    ),
    { examples: [["aabaaabaaaa", "aabaaaa"]] },
  );
});

Deno.test("a search finishes within its timeout for a pattern that almost matches at every position", async () => {
  const store = await storeAfter([..."abcd"].map((key) => [key, "0".repeat(1_000_000)]));
  const query = { contains: `${"0".repeat(2_000)}1`, values: true, timeout: 2_000 };
  assertEquals((await store.get("search", query)).items, []);
});

Deno.test("folder and search accept a startAfter longer than the normal key limit, as Deno KV keys can be", async () => {
  const store = await storeAfter([["b", ""]]);
  const startAfter = "a".repeat(3_000);
  assertEquals((await store.get("folder", { startAfter })).items.length, 1);
  assertEquals((await store.get("search", { startAfter, contains: "b" })).items.length, 1);
});

Deno.test(
  "/v1/diff lists each key that differs between two revisions once",
  heavy,
  () =>
    fc.assert(
      fc.property(writes, scopes, revisions, async (all, { prefix, revision: one }, other) => {
        const store = await storeAfter(all);
        const [from, revision] = [Math.min(one, other), Math.max(one, other)];
        const at = async (revision: number) =>
          new Map((await store.list({ prefix, revision })).map((kv) => [kv.key, kv.modRevision]));
        const [first, last] = [await at(from), await at(revision)];
        const changes = [...new Set([...first.keys(), ...last.keys()])].sort()
          .map((key) => ({ key, before: first.get(key) ?? 0, after: last.get(key) ?? 0 }))
          .filter(({ before, after }) => before !== after);
        const count = changes.length;
        const query = { prefix, from, revision };
        assertEquals(await store.get("diff", query), { changes, count, revision });
        const cut = await store.get("diff", { ...query, limit: 1 });
        assertEquals([cut.count, cut.changes.length], [count, Math.min(1, count)]);
      }),
      RUNS,
    ),
);

Deno.test("/v1/changes lists revisions newest first, back to the compaction revision", async () => {
  const store = await storeAfter([["a", ""], ["a", ""], ["b", ""], ["a/", ""], ["a", null]]);
  await store.request("/v1/compact", { method: "POST", body: `{"revision":2}` });
  const pages = await store.pages("changes", { prefix: "a" }, "revision");
  const deleted = [{ key: "a", before: 3, after: 0 }, { key: "a/", before: 5, after: 0 }];
  assertEquals(pages.flatMap(({ revisions }) => revisions), [
    { revision: 6, count: 2, changes: deleted },
    { revision: 5, count: 1, changes: [{ key: "a/", before: 0, after: 5 }] },
    { revision: 3, count: 1, changes: [{ key: "a", before: 2, after: 3 }] },
  ]);
});

Deno.test("folder, search and diff reject invalid parameters with a specific error", async () => {
  const { request } = await storeAfter([["a", ""], ["a", ""]]);
  await request("/v1/compact", { method: "POST", body: `{"revision":2}` });
  const messages = {
    "folder?delimiter=": /delimiter must not be empty/,
    "folder?startAfter=a&endBefore=b": /not both/,
    "search": /contains is missing/,
    "diff": /from is missing/,
    "diff?from=3&revision=2": /3 is after 2/,
  };
  for (const [path, message] of Object.entries(messages)) {
    const { error } = await assertFailure(await request(`/v1/${path}`), 400, "invalid_argument");
    assertMatch(error.message, message);
  }
  await assertFailure(await request("/v1/folder?revision=9"), 400, "future_revision");
  await assertFailure(await request("/v1/diff?from=1"), 410, "compacted", ["compactRevision"]);
});

Deno.test("a long scan yields to the event loop and fails on its timeout or on a compaction", async () => {
  const { service } = appUnderTest();
  const reader = await new Promise<KvReader>((resolve, reject) =>
    service.readThen({ consistency: "stale" }, { timeoutMs: 1 }, { resolve, reject })
  );
  const to = Number.MAX_SAFE_INTEGER;
  const history = { revision: to, compactRevision: 0, eventsAt: () => [].values() };
  const endless = (timeoutMs: number) =>
    new Scan(reader, { host: systemHost, events: history }, { timeoutMs })
      .revisions({ start: KEY_FIRST, end: null }, { from: 0, to }).next();
  assert((await assertRejects(() => endless(1), ApiError)).code === "timeout");
  setTimeout(() => history.compactRevision = to);
  assert((await assertRejects(() => endless(60_000), ApiError)).code === "compacted");
});
