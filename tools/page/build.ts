// The builds of the dashboard and the playground.

import { cpSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { ROOT, scratchDirectory, step } from "../build_step.ts";
import { bundle } from "../bundle/bundler.ts";
import { joinNotices, NOTICES } from "../bundle/notices.ts";
import { addBugs } from "./bugs.ts";
import type { PageFiles } from "./page_module.ts";
import { readRuleBook } from "./rule_book.ts";

/** The modules that take the place of the runtime's in a browser. */
const BROWSER_MODULES = {
  "node:crypto": new URL("../../web/playground/browser/crypto.ts", import.meta.url),
  "node:timers": new URL("../../web/playground/browser/timers.ts", import.meta.url),
  "node:zlib": new URL("../../web/playground/browser/zlib.ts", import.meta.url),
};

const MEMBERS = ["./core", "./storage", "./transport", "./sim", "./web/playground"];

const FOR_BROWSERS = ["--minify", "--platform=browser"];

/** The build of each page, by its name. */
export const PAGES: ReadonlyMap<string, () => Promise<PageFiles>> = new Map([
  ["dashboard", buildDashboard],
  ["playground", buildPlayground],
]);

/** Builds the files of the dashboard. */
export async function buildDashboard(): Promise<PageFiles> {
  const main = await bundleScripts(["web/dashboard/main.tsx"], ROOT);
  const editor = await bundleScripts(
    ["--config=web/editor/deno.json", "web/editor/editor.ts"],
    ROOT,
  );
  return {
    "index.html": read("web/dashboard/index.html"),
    "icon.svg": read("web/dashboard/icon.svg"),
    "style.css": await bundleStyle("web/dashboard/style.css"),
    ...main,
    ...editor,
    [NOTICES]: joinNotices([main[NOTICES]!, editor[NOTICES]!]),
  };
}

/** Builds the files of the playground. `index.html` expects the others in the folder `playground`. */
export async function buildPlayground(): Promise<PageFiles> {
  return {
    "index.html": read("web/playground/index.html"),
    "icon.svg": read("web/playground/icon.svg"),
    "style.css": await bundleStyle("web/playground/style/main.css"),
    "rules.json": JSON.stringify(readRuleBook()),
    ...await bundleWithBugs("web/playground/main.tsx"),
  };
}

/** Bundles a module of the playground with a copy of the core that has the bugs. */
export async function bundleWithBugs(entry: string): Promise<PageFiles> {
  const copy = scratchDirectory();
  for (const path of [...MEMBERS, "deno.lock"]) {
    cpSync(ROOT + path, `${copy}/${path}`, { recursive: true });
  }
  Deno.writeTextFileSync(`${copy}/deno.json`, JSON.stringify(configOfCopy()));
  await addBugs(copy);
  return await bundleScripts(["--code-splitting", entry], copy);
}

function configOfCopy(): object {
  const { imports, scopes } = JSON.parse(read("deno.json"));
  const packages = Object.entries<string>({ ...imports, ...scopes["./"] }).filter(([, to]) =>
    to.startsWith("npm:")
  );
  const replaced = Object.entries(BROWSER_MODULES).map((
    [name, { href }],
  ) => [name, href.replace(pathToFileURL(ROOT).href, "./")]);
  return { workspace: MEMBERS, imports: Object.fromEntries([...packages, ...replaced]) };
}

/** Returns notices and scripts, without the hashes in their names, which differ between machines. */
async function bundleScripts(args: readonly string[], cwd: string): Promise<PageFiles> {
  const { scripts, notices } = await bundle([...FOR_BROWSERS, ...args], cwd);
  const unhashed = (text: string) => text.replaceAll(/-[A-Z0-9]{8}\.js\b/g, ".js");
  const names = Object.keys(scripts);
  if (new Set(names.map(unhashed)).size < names.length) {
    throw new Error(`Cannot build the page: Scripts differ only by their hash: ${names}`);
  }
  const files = names.map((name) =>
    [name, `${scripts[name]}/*! See ${NOTICES} */\n`].map(unhashed)
  );
  return { ...Object.fromEntries(files), [NOTICES]: notices };
}

function bundleStyle(path: string): Promise<string> {
  return step(["deno", "bundle", "--quiet", ...FOR_BROWSERS, path]);
}

function read(path: string): string {
  return Deno.readTextFileSync(ROOT + path);
}
