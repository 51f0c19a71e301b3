// `deno link` installs all `imports` of `deno.json` into the user's project, but none of its `scopes`.

import { assertEquals } from "@std/assert";
import project from "../../../deno.json" with { type: "json" };
import { packagesImportedBy } from "../../support/harness/install/project.ts";
import { planRelease } from "../../../tools/release/plan.ts";
import { readTree } from "../../../tools/tidy/tree.ts";

const TREE = readTree(new URL("../../../", import.meta.url));

Deno.test("the npm imports in deno.json are exactly those that published code uses", () => {
  const folders = planRelease(TREE).map(({ folder }) => folder).filter((folder) => folder !== "");
  const sources = [...TREE]
    .filter(([path]) => path.endsWith(".ts") && folders.some((folder) => path.startsWith(folder)))
    .map(([, text]) => text);
  const used = packagesImportedBy(sources).filter((name) => !/^@(?:raftkv|std)\//.test(name));
  const listed = Object.entries(project.imports).filter(([, to]) => to.startsWith("npm:"));
  assertEquals(listed.map(([name]) => name).sort(), used, "Others belong into scopes");
});

Deno.test("no member of the workspace has imports of its own", () => {
  for (const member of project.workspace) {
    const manifest = JSON.parse(TREE.get(`${member.slice("./".length)}/deno.json`)!);
    assertEquals(manifest.imports, undefined, member);
  }
});
