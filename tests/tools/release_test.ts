import { assert, assertEquals, assertThrows } from "@std/assert";
import { planRelease } from "../../tools/release/plan.ts";
import { readTree } from "../../tools/tidy/tree.ts";

const TREE = readTree(new URL("../../", import.meta.url));

function changed(path: string, fields: object): Map<string, string> {
  return new Map(TREE).set(
    path,
    JSON.stringify({ ...JSON.parse(TREE.get(path) ?? ""), ...fields }),
  );
}

Deno.test("a package is released after those that it imports, however the workspace lists them", () => {
  const workspace = ["./cli", "./tools/links", "./server", "./storage", "./core"];
  const folders = planRelease(changed("deno.json", { workspace })).map(({ folder }) => folder);
  assertEquals(folders, ["core/", "storage/", "server/", "cli/", ""]);
});

Deno.test("a nested package is released after the one around it", () => {
  const workspace = ["./server", "./server/embed", "./client/denokv", "./client"];
  const folders = planRelease(changed("deno.json", { workspace })).map(({ folder }) => folder);
  assertEquals(folders, ["server/", "client/", "client/denokv/", "server/embed/", ""]);
});

Deno.test("all packages have one version, and are pinned to it", () => {
  assert(planRelease(TREE).length >= 9);
  for (const path of ["core/deno.json", "package.json"]) {
    assertThrows(() => planRelease(changed(path, { version: "0.0.1" })), RangeError, "found 0.0.1");
  }
  assertThrows(() => planRelease(changed("deno.json", { imports: {} })), RangeError, "the import");
});
