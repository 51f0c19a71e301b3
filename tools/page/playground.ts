/**
 * The build of the playground.
 *
 * @module
 */

import { cpSync } from "node:fs";
import { addBugs } from "./bugs.ts";
import { BUNDLE, deno, ROOT } from "./deno.ts";
import type { PageFiles } from "./page_module.ts";
import { readRuleBook } from "./rule_book.ts";

/** The modules that take the place of the runtime's in a browser. */
const BROWSER_MODULES = {
  "node:crypto": new URL("../../web/playground/browser/crypto.ts", import.meta.url),
  "node:timers": new URL("../../web/playground/browser/timers.ts", import.meta.url),
  "node:zlib": new URL("../../web/playground/browser/zlib.ts", import.meta.url),
};

const MEMBERS = ["./core", "./storage", "./transport", "./sim", "./web/playground"];

/** Builds the files of the playground. `index.html` expects the others in the folder `playground`. */
export async function buildPlayground(): Promise<PageFiles> {
  return {
    "index.html": await Deno.readTextFile(new URL("web/playground/index.html", ROOT)),
    "icon.svg": await Deno.readTextFile(new URL("web/playground/icon.svg", ROOT)),
    "style.css": await deno([...BUNDLE, "web/playground/style/main.css"]),
    "rules.json": JSON.stringify(readRuleBook()),
    ...await bundleWithBugs("web/playground/main.tsx"),
  };
}

/** Bundles a module of the playground with a copy of the core that has the bugs. */
export async function bundleWithBugs(entry: string): Promise<PageFiles> {
  const copy = await Deno.makeTempDir({ prefix: "raftkv_playground_" });
  try {
    for (const path of [...MEMBERS, "deno.lock"]) {
      cpSync(new URL(path, ROOT), `${copy}/${path}`, { recursive: true });
    }
    await Deno.writeTextFile(`${copy}/deno.json`, JSON.stringify(await configOfCopy()));
    await addBugs(copy);
    await deno([...BUNDLE, "--code-splitting", "--outdir", "out", entry], { cwd: copy });
    return readScripts(`${copy}/out`);
  } finally {
    await Deno.remove(copy, { recursive: true });
  }
}

async function configOfCopy(): Promise<object> {
  const { imports } = JSON.parse(await Deno.readTextFile(new URL("deno.json", ROOT)));
  const packages = Object.entries<string>(imports).filter(([, to]) => to.startsWith("npm:"));
  const replaced = Object.entries(BROWSER_MODULES).map((
    [name, { href }],
  ) => [name, href.replace(ROOT.href, "./")]);
  return { workspace: MEMBERS, imports: Object.fromEntries([...packages, ...replaced]) };
}

/** Reads the scripts without the hashes in their names, which depend on the paths of the machine. */
function readScripts(folder: string): PageFiles {
  const unhashed = (text: string) => text.replaceAll(/-[A-Z0-9]{8}\.js\b/g, ".js");
  const names = Array.from(Deno.readDirSync(folder), ({ name }) => name).sort();
  if (new Set(names.map(unhashed)).size < names.length) {
    throw new Error(`Cannot build the playground: Scripts differ only by their hash: ${names}`);
  }
  return Object.fromEntries(
    names.map((name) => [unhashed(name), unhashed(Deno.readTextFileSync(`${folder}/${name}`))]),
  );
}
