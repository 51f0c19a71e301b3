// The documents as a small static site: `deno task docs`. VitePress makes the pages, `deno doc` the
// reference. Both work in a directory of their own, so that the workspace keeps none of what they
// need.

import { fileURLToPath } from "node:url";
import { parseArgs } from "@std/cli/parse-args";
import { copy } from "@std/fs/copy";
import { cliPage } from "./cli_page.ts";
import { HOME } from "./home.ts";
import { fitIn } from "./type_reference.ts";
import { openApiDocument } from "../../server/openapi/document.ts";
import { referencePage } from "../../server/openapi/reference_page.ts";
import { GROUPS, pageOf, PAGES, titleOf } from "./pages.ts";
import { anchorOf } from "../tidy/doc_links.ts";
import { serveFolder } from "../page/static_folder.ts";
import { systemHost } from "../../server/host/system_host.ts";
import { runOrThrow } from "../run.ts";

const ROOT = fileURLToPath(new URL("../../", import.meta.url));
const HELP = `The documents as a static site

Usage: deno task docs [--build] [--port N]

  --build    write it to dist/docs and stop
  --port N   where to serve it (8000)

VitePress is fetched from npm when it is needed first.`;

const flags = parseArgs(Deno.args, { boolean: ["build", "help"], string: ["port"] });

if (flags.help) console.log(HELP);
else {
  await build();
  if (!flags.build) await serve(Number(flags.port ?? 8_000));
}

async function build(): Promise<void> {
  const directory = await Deno.makeTempDir({ prefix: "raftkv_docs_" });
  try {
    await prepare(directory);
    await deno(["install", "--quiet", "--node-modules-dir=auto"], directory);
    await deno(
      ["run", "-A", "--quiet", "--node-modules-dir=auto", "npm:vitepress", "build"],
      directory,
    );
    const reference = `${directory}/.vitepress/dist/reference`;
    await deno(["doc", "--html", "--name=RaftKV", `--output=${reference}`, "mod.ts"], ROOT);
    await fitIn(reference, "@raftkv/raftkv");
    await Deno.remove(`${ROOT}dist/docs`, { recursive: true }).catch(() => {});
    await copy(`${directory}/.vitepress/dist`, `${ROOT}dist/docs`);
    console.log("The site is in dist/docs");
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

/** Writes what VitePress reads. */
async function prepare(directory: string): Promise<void> {
  for (const path of PAGES) {
    const markdown = await Deno.readTextFile(ROOT + path);
    await Deno.mkdir(`${directory}/${path}`.replace(/\/[^/]+$/, ""), { recursive: true });
    await Deno.writeTextFile(`${directory}/${path}`, pageOf(path, markdown));
  }
  const sidebar = [];
  for (const { text, pages, generated = [] } of GROUPS) {
    const items = [];
    for (const path of pages) {
      const markdown = await Deno.readTextFile(ROOT + path);
      items.push({ text: titleOf(markdown), link: `/${path.replace(/(?:index)?\.md$/, "")}` });
    }
    sidebar.push({ text, items: [...items, ...generated] });
  }
  await copy(`${ROOT}docs/images`, `${directory}/docs/images`);
  await Deno.writeTextFile(`${directory}/index.md`, HOME);
  await Deno.writeTextFile(`${directory}/commands.md`, await cliPage());
  await Deno.mkdir(`${directory}/public`);
  const document = await openApiDocument(systemHost.scheduler);
  await Deno.writeTextFile(`${directory}/public/openapi.json`, JSON.stringify(document));
  await Deno.writeTextFile(`${directory}/public/openapi.html`, referencePage(document));
  await Deno.mkdir(`${directory}/.vitepress`);
  // Headings get the anchors that they have in the repository, which the links use.
  const markdown = `{ anchor: { slugify: ${anchorOf} } }`;
  await Deno.writeTextFile(
    `${directory}/.vitepress/config.mjs`,
    `export default { ...${JSON.stringify(configOf(sidebar))}, markdown: ${markdown} };\n`,
  );
  const dependencies = { vitepress: "^1.6.4", vue: "^3.5.13" };
  const manifest = { private: true, type: "module", dependencies };
  await Deno.writeTextFile(`${directory}/package.json`, JSON.stringify(manifest));
}

function configOf(sidebar: unknown): unknown {
  return {
    title: "RaftKV",
    description: "A strongly consistent, replicated key-value store for Deno",
    cleanUrls: false,
    head: [["link", { rel: "icon", href: "data:," }]],
    themeConfig: {
      search: { provider: "local" },
      nav: [
        { text: "Get started", link: "/docs/" },
        { text: "All pages", link: "/docs/README" },
        ...GROUPS.flatMap(({ generated = [] }) => generated),
      ],
      sidebar,
      outline: [2, 3],
    },
    // These lead to the reader's own node.
    ignoreDeadLinks: "localhostLinks",
  };
}

async function deno(args: readonly string[], cwd: string): Promise<void> {
  await runOrThrow(Deno.execPath(), args, { cwd });
}

async function serve(port: number): Promise<void> {
  const server = serveFolder("dist/docs", port);
  console.log(`http://localhost:${server.addr.port}`);
  await server.finished;
}
