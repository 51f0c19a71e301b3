// A copy of the checkout, for the steps of a release that change its files.

import { cpSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../build_step.ts";

const UNTRACKED = ["coverage", "data", "dist", "node_modules", "pki"];

/** Copies the checkout into a directory, with the changes that are not committed. */
export function copyCheckout(copy: string, { hasHistory }: { readonly hasHistory: boolean }): void {
  for (const { name } of Deno.readDirSync(ROOT)) {
    if (UNTRACKED.includes(name) || (name === ".git" && !hasHistory)) continue;
    cpSync(join(ROOT, name), join(copy, name), { recursive: true });
  }
}
