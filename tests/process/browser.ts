/**
 * Playwright with the `chromium` on the PATH.
 *
 * `deno task` downloads every package of `deno.lock`, also for a user who only starts a cluster. So
 * Playwright has a lock file of its own, and the first test that needs it downloads it.
 *
 * @module
 */

import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { delimiter, join } from "node:path";

const PLAYWRIGHT = "playwright-core@1.66.1";
const FLAGS = [
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-gpu",
  "--disable-quic",
  "--disable-sync",
];

/** An object of Playwright, whose types are outside the module graph. */
// deno-lint-ignore no-explicit-any
export type Playwright = any;

/** Starts a headless browser, and returns Playwright's `Browser`. */
export function launchBrowser(): Promise<Playwright> {
  const flags = ["--json", "--quiet", "--no-config", "--frozen", "--lock=playwright.lock"];
  const options = { cwd: import.meta.dirname, encoding: "utf8" } as const;
  const graph = execFileSync(Deno.execPath(), ["info", ...flags, `npm:${PLAYWRIGHT}`], options);
  const { localPath } = JSON.parse(graph).npmPackages[PLAYWRIGHT];
  const executablePath = Deno.env.get("PATH")?.split(delimiter)
    .map((folder) => join(folder, "chromium")).find(existsSync);
  // Playwright's signal handlers would close the browser and let the tests continue.
  const signals = { handleSIGHUP: false, handleSIGTERM: false };
  const { chromium } = createRequire(import.meta.url)(localPath);
  return chromium.launch({ executablePath, args: FLAGS, ...signals });
}
