import { readdirSync } from "node:fs";
import { sep } from "node:path";
import { dirname, join } from "node:path/posix";
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { walkCommands } from "../../cli/command.ts";
import { loadCommands } from "../../cli/commands.ts";
import { cliPage } from "../../tools/docs_site/cli_page.ts";
import { GROUPS, pageOf, PAGES, titleOf } from "../../tools/docs_site/pages.ts";
import { read } from "../support/harness/checkout.ts";

const ROOT = new URL("../../", import.meta.url);

/** Returns the documents that a document or a part of it links to, by their paths from the root. */
function linkedFrom(path: string, text = read(path)): string[] {
  const links = text.matchAll(/\]\(([\w./-]+\.md)[#)]/g);
  return Array.from(links, ([, target = ""]) => join(dirname(path), target));
}

Deno.test("every page of the site is a document with a heading", () => {
  for (const path of PAGES) assert(titleOf(read(path)) !== "Untitled", path);
});

Deno.test("the Markdown files under docs/ are exactly the site's docs pages", () => {
  const names = readdirSync(new URL("docs/", ROOT), { recursive: true, encoding: "utf8" });
  const documents = names.filter((name) => name.endsWith(".md")).map((name) =>
    `docs/${name.replaceAll(sep, "/")}`
  );
  assertEquals(documents.sort(), PAGES.filter((path) => path.startsWith("docs/")).sort());
});

Deno.test("the index lists the pages of the sidebar, in their order", () => {
  assertEquals(linkedFrom("docs/README.md"), GROUPS.flatMap(({ pages }) => pages));
});

Deno.test("the README's documentation list follows the site's page order and ends with the docs index", () => {
  const [, list = ""] = read("README.md").split("\n## Documentation\n");
  const listed = linkedFrom("README.md", list);
  assertEquals(listed, PAGES.filter((path) => listed.includes(path)));
  assertEquals(listed.at(-1), "docs/README.md");
});

Deno.test("the README links to the top folder of each package", () => {
  const { workspace }: { workspace: string[] } = JSON.parse(read("deno.json"));
  for (const path of workspace) {
    assertStringIncludes(read("README.md"), `](${join(path).split("/")[0]})`);
  }
});

Deno.test("only the pages on upgrades and vulnerabilities mention commit hashes", () => {
  const naming = ["README.md", ...PAGES].filter((path) => /`[\da-f]{7,8}`/.test(read(path)));
  assertEquals(naming, ["docs/upgrading.md", "CHANGELOG.md", "SECURITY.md"]);
});

Deno.test("the site has the help of every command", async () => {
  const page = await cliPage();
  for (const { path } of walkCommands(await loadCommands())) {
    assertStringIncludes(page, `## ${path}\n`);
    assertStringIncludes(page, `Usage: raftkv ${path} `);
  }
});

Deno.test("pageOf keeps links to pages and URLs, and turns links to source files into text plus the path", () => {
  const page = (markdown: string) => pageOf("docs/guides/coordination.md", markdown);
  assertEquals(
    page("[a](client.md#b) and [c](../http.md)"),
    "[a](client.md#b) and [c](../http.md)",
  );
  assertEquals(page("[code](../../core/mod.ts)"), "code (`core/mod.ts`)");
  assertEquals(
    page("[there](https://raft.github.io) [here](#top)"),
    "[there](https://raft.github.io) [here](#top)",
  );
});
