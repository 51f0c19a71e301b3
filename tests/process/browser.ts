// Playwright with the `chromium` on the PATH.

import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { requireLargePackage } from "../support/harness/large_package.ts";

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
  const executablePath = Deno.env.get("PATH")?.split(delimiter)
    .map((folder) => join(folder, "chromium")).find(existsSync);
  // Playwright's signal handlers would close the browser and let the tests continue.
  const signals = { handleSIGHUP: false, handleSIGTERM: false };
  const { chromium } = requireLargePackage(PLAYWRIGHT);
  return chromium.launch({ executablePath, args: FLAGS, ...signals });
}
