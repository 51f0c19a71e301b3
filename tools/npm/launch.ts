// Starts the command line from Node, with the Deno that npm has installed.

import { spawn } from "node:child_process";
import { createRequire } from "node:module";
import { constants } from "node:os";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { onOrphaned } from "./orphaned.ts";

/** The signals that the command line passes on to a program. */
const SIGNALS = [
  "SIGHUP",
  "SIGINT",
  "SIGQUIT",
  "SIGTERM",
  "SIGUSR1",
  "SIGUSR2",
  "SIGALRM",
  "SIGWINCH",
] as const;

/** Runs the bundle beside this file, passes signals on, and ends with its exit code. */
export function launch(permissions: readonly string[], v8Flags: string): void {
  const beside = (name: string) => fileURLToPath(new URL(name, import.meta.url));
  const child = spawn(findDeno(), [
    "run",
    "--quiet",
    "--no-config",
    ...permissions,
    ...process.env.DENO_V8_FLAGS === undefined ? [`--v8-flags=${v8Flags}`] : [],
    `--preload=${new URL("lifeline.mjs", import.meta.url).href.replaceAll(",", "%2C")}`,
    beside("raftkv.mjs"),
    ...process.argv.slice(2),
  ], { stdio: "inherit" });
  child.on("error", fail);
  child.on("exit", (code, signal) => {
    // After Ctrl-C, a shell ends its script only if the command dies of SIGINT.
    if (signal === "SIGINT") process.removeAllListeners(signal).kill(process.pid, signal);
    process.exit(signal === null ? code : 128 + constants.signals[signal]);
  });
  for (const signal of SIGNALS) {
    // On Windows the console tells the child itself, and kill() would end it at once.
    process.on(signal, () => process.platform === "win32" || child.kill(signal));
  }
  // npx passes a signal only to the shell that it has put between itself and this process.
  const { npm_lifecycle_event: event, npm_lifecycle_script: script = "" } = process.env;
  if (event === "npx" && /^['"]?raftkv\b/.test(script)) {
    onOrphaned(() => child.kill("SIGTERM"));
  }
}

/** Returns the path of the binary: the package's own launcher passes no signals on. */
function findDeno(): string {
  try {
    return createRequire(import.meta.url)("deno/install_api.cjs").runInstall();
  } catch (error) {
    return fail(error);
  }
}

function fail(error: unknown): never {
  console.error(`Cannot start Deno: ${String(error).split("\n")[0]}
Install raftkv again, with its optional and peer dependencies`);
  process.exit(1);
}
