import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { BadLine } from "../../../cli/failures.ts";
import { openInput } from "../../../cli/sources/input.ts";
import type { Format } from "../../../cli/sources/format_names.ts";
import { withNode } from "../in_process_node.ts";

async function read(text: string, format?: Format) {
  const { pairs, warning } = await openInput(new Blob([text]).stream(), { format });
  return { keys: await Array.fromAsync(pairs, ({ pair }) => pair.key), warning };
}

/** An object on one line, and on many. */
const layoutsOf = (object: object) => [JSON.stringify(object), JSON.stringify(object, null, 2)];

Deno.test("a config object with key and value fields is read as one pair, with a warning listing the ignored fields", async () => {
  for (const text of layoutsOf({ host: "pg", port: 5432, key: "s3cret", value: 3 })) {
    assertEquals(await read(text), {
      keys: ["s3cret"],
      warning: 'this is read as exported pairs, which ignores "host", "port"; ' +
        "to read every name of one object as a key, add --format json",
    });
    assertEquals(await read(text, "json"), {
      keys: ["host", "port", "key", "value"],
      warning: undefined,
    });
    assertEquals(await read(text, "raftkv"), { keys: ["s3cret"], warning: undefined });
  }
});

Deno.test("an ignored field causes a warning even if its name is used by another export format", async () => {
  const cases = [
    ["version", { key: "a", value: 1, version: "1.2" }],
    ["flags", { key: "a", value: 1, flags: "-v" }],
    ["host", { Key: "a", Value: "eA==", Flags: 0, host: "pg" }],
    ["host", { key: "YQ==", create_revision: 1, mod_revision: 1, host: "pg" }],
    ["host", { header: { cluster_id: 1 }, host: "pg" }],
  ] as const;
  for (const [name, object] of cases) {
    for (const text of layoutsOf(object)) {
      assertStringIncludes((await read(text)).warning ?? "", `ignores "${name}";`);
    }
  }
});

Deno.test("the ignored-fields warning is short and has no control characters", async () => {
  const names = Array.from({ length: 100 }, (_, at) => [`\x1b\u202e${at}${"x".repeat(999)}`, 1]);
  const { warning = "" } = await read(
    JSON.stringify({ key: "a", value: 1, ...Object.fromEntries(names) }),
  );
  assertStringIncludes(warning, "and 95 more");
  assert(warning.length < 500 && /^[ -~…]+$/.test(warning), warning);
});

Deno.test("the ignored-fields warning is based on the first line, without waiting for the end of the input", async () => {
  const line = new TextEncoder().encode('{"key":"a","value":1,"host":"pg"}\n');
  const endless = new ReadableStream({ pull: (controller) => controller.enqueue(line) });
  assertStringIncludes((await openInput(endless)).warning ?? "", '"host"');
});

Deno.test("etcd and Consul exports cause no ignored-fields warning", async () => {
  const kv = { key: "YQ==", create_revision: 2, mod_revision: 3, version: 1, value: "", lease: 7 };
  const indexes = { LockIndex: 1, CreateIndex: 2, ModifyIndex: 3 };
  const objects = [
    kv,
    { header: { cluster_id: 1 }, kvs: [kv], count: 1 },
    { key: "a", flags: 0, value: "eA==", namespace: "n", partition: "p" },
    { Key: "a", Flags: 0, Value: null, Session: "s", ...indexes },
  ];
  for (const text of objects.flatMap(layoutsOf)) {
    assertEquals(await read(text), { keys: ["a"], warning: undefined });
  }
});

Deno.test("RaftKV's own JSON output causes no ignored-fields warning", () =>
  withNode(async ({ command }) => {
    await command("put a 1 --ttl 1h");
    for (const line of ["export", "list --json", "get a --json"]) {
      const { stdout } = await command(line);
      for (const text of layoutsOf(JSON.parse(stdout))) {
        assertEquals(await read(text), { keys: ["a"], warning: undefined }, text);
      }
    }
  }));

Deno.test("an object that only partly resembles a key/value pair is rejected with a hint to use --format json", async () => {
  const objects = [
    { host: "pg", key: "s3cret" },
    { host: "pg", value: "s3cret" },
    { host: "pg", Key: "s3cret" },
    { Key: "s3cret", Value: 1 },
    { key: 1, value: "s3cret" },
    { key: "s3cret", value: 1, encoding: "utf8" },
    { key: "s3cret", value: 1, encoding: "base64" },
  ];
  for (const object of objects) {
    for (const text of layoutsOf(object)) {
      const { message } = await assertRejects(() => read(text), BadLine, "--format json");
      assert(!message.includes("s3cret"));
      assertEquals((await read(text, "json")).keys, Object.keys(object));
    }
  }
});
