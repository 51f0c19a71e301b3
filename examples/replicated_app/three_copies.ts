// Runs three copies of the app on this machine, at the ports 8080 to 8082, until Ctrl-C. The first has
// the same directory as main.ts alone, so it keeps those notes.
//
//     deno run -A examples/replicated_app/three_copies.ts
//
// PORT, RAFTKV_LISTEN and RAFTKV_DATA move the first copy, and the others follow it.

import { existsSync, readdirSync } from "node:fs";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { env, port } from "./config.ts";

const V8_FLAGS = "--v8-flags=--max-semi-space-size=8,--heap-growing-percent=50";

const directory = env.get("RAFTKV_DATA")!;
const first = new URL(`http://${env.get("RAFTKV_LISTEN")}`);
const secret = env.get("RAFTKV_SECRET") ?? crypto.randomUUID();
const rootToken = env.get("RAFTKV_ROOT_TOKEN") ?? crypto.randomUUID();
const listenOf = (at: number) => `${first.hostname}:${Number(first.port) + at}`;
const directoryOf = (at: number) =>
  at === 0 ? directory : `${directory.replace(/-1$/, "")}-${at + 1}`;
const join = [0, 1, 2].map((at) => `http://${listenOf(at)}`).join(",");

const running = new Set<Deno.ChildProcess>();
let isStopping = false;
for (const signal of ["SIGINT", "SIGTERM"] as const) {
  Deno.addSignalListener(signal, () => {
    isStopping = true;
    // On Windows, Ctrl-C reaches the copies by itself, and a kill would not let them stop gracefully.
    if (Deno.build.os !== "windows") running.forEach((copy) => copy.kill("SIGTERM"));
  });
}

// The first copy creates the store. Once another has joined, and so has a log, the first joins too. It
// then cannot create a second store if it loses its directory. A restore needs all copies at once.
const hasGrown = env.get("RAFTKV_RESTORE") !== undefined ||
  [directoryOf(1), directoryOf(2)].some((path) =>
    existsSync(path) && readdirSync(path).some((name) => name.startsWith("wal-"))
  );
const isFirstUp = start(0, hasGrown ? join : "");
if ((hasGrown || await isFirstUp) && !isStopping) {
  start(1, join);
  start(2, join);
}

/** Starts a copy. Resolves to true when it serves, or to false if it ends before that. */
function start(at: number, join: string): Promise<boolean> {
  const copy = new Deno.Command(Deno.execPath(), {
    args: ["run", "--quiet", "-A", V8_FLAGS, import.meta.resolve("./main.ts")],
    env: {
      PORT: `${port === 0 ? 0 : port + at}`,
      RAFTKV_DATA: directoryOf(at),
      RAFTKV_LISTEN: listenOf(at),
      RAFTKV_JOIN: join,
      RAFTKV_SECRET: secret,
      RAFTKV_ROOT_TOKEN: rootToken,
    },
    stdout: "piped",
  }).spawn();
  running.add(copy);
  const print = (line: string) => console.log(`[${at + 1}] ${line}`);
  print(`Started as process ${copy.pid}`);
  return new Promise((resolve) => {
    createInterface({ input: Readable.from(copy.stdout) }).on("line", (line) => {
      print(line);
      if (line.startsWith("Serving")) resolve(true);
    });
    copy.status.then(({ success, code }) => {
      running.delete(copy);
      print(`Ended with code ${code}`);
      if (!success && !isStopping) Deno.exitCode = 1;
      resolve(false);
    });
  });
}
