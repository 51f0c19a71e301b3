import { readdirSync } from "node:fs";
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { walk } from "../../cli/command.ts";
import { loadCommands } from "../../cli/commands.ts";
import { cliPage } from "../../tools/docs_site/cli_page.ts";
import { GROUPS, pageOf, titleOf } from "../../tools/docs_site/pages.ts";
import { read } from "../support/harness/checkout.ts";

const ROOT = new URL("../../", import.meta.url);
const PAGES = GROUPS.flatMap(({ pages }) => pages);

Deno.test("every page of the site is a document with a heading", () => {
  for (const path of PAGES) assert(titleOf(read(path)) !== "Untitled", path);
});

Deno.test("every document of the manual is a page of the site", () => {
  const names = readdirSync(new URL("docs/", ROOT), { recursive: true, encoding: "utf8" });
  const documents = names.filter((name) => name.endsWith(".md")).map((name) => `docs/${name}`);
  assertEquals(documents.sort(), PAGES.filter((path) => path.startsWith("docs/")).sort());
});

Deno.test("the README lists the pages of the site, in their order", () => {
  const [, list = ""] = read("README.md").split("\n## Documentation\n");
  const links = [...list.matchAll(/\]\(([\w/-]+\.md)\)/g)];
  assertEquals(links.map(([, path]) => path), PAGES);
});

Deno.test("the site has the help of every command", async () => {
  const page = await cliPage();
  for (const { path } of walk(await loadCommands())) {
    assertStringIncludes(page, `## ${path}\n`);
    assertStringIncludes(page, `Usage: raftkv ${path} `);
  }
});

Deno.test("links between pages stay, and those to anything else become their text and path", () => {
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
