/**
 * The build of the dashboard.
 *
 * @module
 */

import { BUNDLE, deno, ROOT } from "./deno.ts";
import type { PageFiles } from "./page_module.ts";

/** Builds the files of the dashboard. Its script is the export of `web/dashboard/deno.json`. */
export async function buildDashboard(): Promise<PageFiles> {
  const read = (name: string) => Deno.readTextFile(new URL(`web/dashboard/${name}`, ROOT));
  const { exports } = JSON.parse(await read("deno.json"));
  return {
    "index.html": await read("index.html"),
    "icon.svg": await read("icon.svg"),
    "style.css": await deno([...BUNDLE, "web/dashboard/style.css"]),
    "main.js": await deno([...BUNDLE, `web/dashboard/${exports}`]),
  };
}
