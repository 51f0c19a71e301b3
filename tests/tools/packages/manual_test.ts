import { assertArrayIncludes, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { V8_FLAGS } from "../../../cli/program.ts";
import project from "../../../deno.json" with { type: "json" };
import { read, readBlocks } from "../../support/harness/checkout.ts";
import { WAYS } from "../../support/harness/install/ways.ts";
import { planRelease } from "../../../tools/release/plan.ts";
import { readTree } from "../../../tools/tidy/tree.ts";

Deno.test("every install command in the docs is covered by the long installation tests", () => {
  const shown = ["docs/installation.md", "cli/README.md"].flatMap((path) => readBlocks(path))
    .flatMap((block) => block.split("\n")).filter((line) => / (?:install|add|link)\b/.test(line));
  assertEquals(shown.length, 9);
  assertArrayIncludes(WAYS.flatMap(({ lines }) => lines), shown);
});

Deno.test("each package has a README with a snippet or a pointer to other packages, and without relative links", () => {
  for (const { name, folder } of planRelease(readTree(new URL("../../../", import.meta.url)))) {
    const readme = read(`${folder || "tools/release/"}README.md`);
    assertStringIncludes(readme, `# ${name}\n`);
    assertMatch(readme, /^```(?:ts|sh)|Programs should use/m);
    assertEquals(readme.match(/\]\((?!https:)/g), null, name);
  }
});

Deno.test("the Deno tasks, the Dockerfile and the docs all use the same V8 flags", () => {
  const { raftkv, install, cluster } = project.tasks;
  for (
    const text of [
      raftkv.command,
      install.command,
      read("Dockerfile"),
      read("docs/installation.md"),
    ]
  ) {
    assertEquals(new Set(text.match(/--max-semi-space[\w=,-]+/g)), new Set([V8_FLAGS]));
  }
  // A cluster gives them to its nodes only if it may see that this variable has no others.
  for (const { command } of [raftkv, cluster]) assertStringIncludes(command, " --allow-all ");
  assertStringIncludes(read("docs/installation.md"), ",DENO_V8_FLAGS");
});

Deno.test("package.json's prepare script uses the same Deno version as its peerDependencies", () => {
  const { scripts, peerDependencies } = JSON.parse(read("package.json"));
  assertStringIncludes(scripts.prepare, ` deno@${peerDependencies.deno} `);
});

Deno.test("package.json adds nothing to what Deno installs", () => {
  assertEquals(project.nodeModulesDir, "none");
  assertEquals(JSON.parse(read("deno.lock")).workspace.packageJson, undefined);
});
