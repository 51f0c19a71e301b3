/**
 * Debian's Chromium, headless.
 *
 * @module
 */

import { Program } from "../../tools/harness/program.ts";

const FLAGS = [
  ...["headless", "no-sandbox", "disable-gpu", "disable-quic", "no-first-run"],
  ...["disable-background-networking", "disable-component-update", "disable-sync"],
  "hide-scrollbars",
  "remote-debugging-port=0",
].map((flag) => `--${flag}`);

/** Starts the browser at a URL, with a profile directory of its own. */
export function startBrowser(url: string, profile: string): Program {
  return new Program("chromium", [...FLAGS, `--user-data-dir=${profile}`, url]);
}
