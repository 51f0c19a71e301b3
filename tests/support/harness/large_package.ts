// Large npm packages that only tests and benchmarks use. `deno task` downloads every package of
// `deno.lock`, also for a user who only starts a cluster, so each of these has a lock file of its own in
// `locks/`.

import { execFileSync } from "node:child_process";
import { createRequire } from "node:module";
import { join } from "node:path";

/** Deno's client of KV Connect for Node, with its backend on SQLite. */
export const DENO_KV_PACKAGE = "@deno/kv@0.14.2";

/** The client of etcd for Node. */
export const ETCD_PACKAGE = "etcd3@1.1.2";

/** Downloads `NAME@VERSION` unless it is cached, and loads it or one of its files, without types. */
export function requireLargePackage(id: string, file = "") {
  const args = ["info", "--json", ...lockFlagsOf(id), `npm:${id}`];
  const graph = execFileSync(Deno.execPath(), args, { cwd: import.meta.dirname, encoding: "utf8" });
  return createRequire(import.meta.url)(join(JSON.parse(graph).npmPackages[id].localPath, file));
}

/**
 * Calls a function with the exports of `NAME@VERSION` and an input, and returns its result. It runs in a
 * process of its own, which finds the package's dependencies. Input and result travel as JSON.
 *
 * @param source The function's text.
 */
export function callLargePackage(id: string, source: string, input: unknown): unknown {
  const script = `import * as exported from "npm:${id}";
    const input = await new Response(Deno.stdin.readable).json();
    console.log(JSON.stringify(await (${source})(exported, input)));`;
  const options = { input: JSON.stringify(input), encoding: "utf8" } as const;
  return JSON.parse(execFileSync(Deno.execPath(), ["eval", ...lockFlagsOf(id), script], options));
}

/** Installs `NAME@VERSION` with its dependencies into `node_modules` of a directory. */
export function installLargePackage(id: string, directory: string): void {
  const args = ["cache", "--node-modules-dir=auto", ...lockFlagsOf(id), `npm:${id}`];
  execFileSync(Deno.execPath(), args, { cwd: directory });
}

/** Returns the flags of Deno for a program that imports only `npm:NAME@VERSION`. */
export function lockFlagsOf(id: string): string[] {
  const name = id.slice(0, id.lastIndexOf("@")).replace("@", "").replace("/", "-");
  const lock = join(import.meta.dirname ?? "", "locks", `${name}.lock`);
  return ["--quiet", "--no-config", "--frozen", `--lock=${lock}`];
}
