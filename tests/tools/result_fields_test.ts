// The reference shows the fields of results, and they are those of the table of operations.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { runOrThrow } from "../../tools/run.ts";
import { outdatedSources } from "../../tools/result_fields/declarations.ts";
import { readTree } from "../../tools/tidy/tree.ts";

const TREE = readTree(new URL("../../", import.meta.url));

Deno.test("the types of results have the fields of the table", async () => {
  assertEquals([...(await outdatedSources(TREE)).keys()], [], "Run deno task build fields");
});

Deno.test("a field that was edited by hand is restored", async () => {
  const edits = [
    ["core/api/json.ts", "  readonly modRevision: number;\n"],
    ["core/api/finding.ts", "`ageMs: integer`"],
    ["client/client.ts", "`memoryBytes: integer`"],
  ] as const;
  const edited = new Map(TREE);
  for (const [path, text] of edits) edited.set(path, TREE.get(path)!.replace(text, ""));
  assertEquals(
    await outdatedSources(edited),
    new Map(edits.map(([path]) => [path, TREE.get(path)!])),
  );
});

Deno.test("no published interface extends a type of the table without showing its fields", () => {
  const lines = [...TREE].filter(([path]) => /^(?:client|core|server)\//.test(path))
    .flatMap(([, source]) => source.match(/^export interface .*\{\}$/gm) ?? []);
  assertEquals(lines.filter((line) => /(?:Response|Type)Of</.test(line)), []);
});

Deno.test("deno doc shows the fields of a result, with their comments", async () => {
  const args = ["doc", "--filter=PutAnswer", "client/mod.ts"];
  const shown = await runOrThrow(Deno.execPath(), args, { cwd: CHECKOUT });
  assertStringIncludes(shown, "readonly modRevision: number\n");
  assertStringIncludes(shown, "The revision of its last change.");
});
