// The reference shows the fields of results.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { runOrThrow } from "../../tools/run.ts";
import { readTree } from "../../tools/tidy/tree.ts";

const TREE = readTree(new URL("../../", import.meta.url));

Deno.test("no exported interface is an empty extension of ResponseOf or TypeOf, which would hide its fields in the docs", () => {
  const lines = [...TREE].filter(([path]) => /^(?:client|core|server)\//.test(path))
    .flatMap(([, source]) => source.match(/^export interface .*\{\}$/gm) ?? []);
  assertEquals(lines.filter((line) => /(?:Response|Type)Of</.test(line)), []);
});

Deno.test("deno doc shows the fields of a result, with their comments", async () => {
  const args = ["doc", "--filter=PutAnswer", "client/mod.ts"];
  const shown = await runOrThrow(Deno.execPath(), args, { cwd: CHECKOUT });
  assertStringIncludes(shown, "readonly modRevision: number\n");
  assertStringIncludes(shown, "The revision at which the key was last written.");
});
