// Large npm packages that only tests use. `deno task` downloads every package of `deno.lock`, also for a
// user who only starts a cluster, so each of these has a lock file of its own in `locks/`.

import { execFileSync } from "node:child_process";
import { createRequire } from "node:module";
import { join } from "node:path";

/** Downloads `NAME@VERSION` unless it is cached, and loads it or one of its files, without types. */
export function requireLargePackage(id: string, file = "") {
  const args = ["info", "--json", ...lockedPackage(id)];
  const graph = execFileSync(Deno.execPath(), args, { cwd: import.meta.dirname, encoding: "utf8" });
  return createRequire(import.meta.url)(join(JSON.parse(graph).npmPackages[id].localPath, file));
}

/** Installs `NAME@VERSION` with its dependencies into `node_modules` of a directory. */
export function installLargePackage(id: string, directory: string): void {
  const args = ["cache", "--node-modules-dir=auto", ...lockedPackage(id)];
  execFileSync(Deno.execPath(), args, { cwd: directory });
}

function lockedPackage(id: string): string[] {
  const lock = join(import.meta.dirname ?? "", "locks", `${id.split("@")[0]}.lock`);
  return ["--quiet", "--no-config", "--frozen", `--lock=${lock}`, `npm:${id}`];
}
