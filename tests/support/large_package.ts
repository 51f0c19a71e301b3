/**
 * Large npm packages that only tests use. `deno task` downloads every package of `deno.lock`, also for a
 * user who only starts a cluster, so each of these has a lock file of its own in `locks/`.
 *
 * @module
 */

import { execFileSync } from "node:child_process";
import { createRequire } from "node:module";
import { join } from "node:path";

/** Downloads `NAME@VERSION` unless it is cached, and loads it or one of its files, without types. */
export function requireLargePackage(id: string, file = "") {
  const lock = `--lock=locks/${id.split("@")[0]}.lock`;
  const args = ["info", "--json", "--quiet", "--no-config", "--frozen", lock, `npm:${id}`];
  const graph = execFileSync(Deno.execPath(), args, { cwd: import.meta.dirname, encoding: "utf8" });
  return createRequire(import.meta.url)(join(JSON.parse(graph).npmPackages[id].localPath, file));
}
