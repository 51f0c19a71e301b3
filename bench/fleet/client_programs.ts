// Builds the programs that hold a fleet of clients.

import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { isInstalled } from "../../tests/support/harness/installed.ts";
import { runOrThrow } from "../../tools/run.ts";
import { interruption } from "./interruption.ts";
import type { Trial } from "./options.ts";

const GO_SOURCE = new URL("./go_clients.go", import.meta.url);
const TYPESCRIPT_SOURCE = new URL("./typescript_clients.ts", import.meta.url);
/** The folder of Debian's libraries of Go. */
const GOPATH = "/usr/share/gocode";

/** Ends the process unless Go and etcd's client library are installed. */
export function requireGo(): void {
  if (isInstalled("go") && existsSync(`${GOPATH}/src/go.etcd.io/etcd/clientv3`)) return;
  const remedy = "apt-get install golang-go golang-etcd-server-dev";
  console.error(`Cannot run the bench: Go or etcd's client 3.4 is not installed (${remedy})`);
  Deno.exit(1);
}

/** Returns the command line of a program. One of Go is compiled into a directory. */
export async function commandOf(language: Trial["language"], directory: string): Promise<string[]> {
  if (language === "ts") {
    // Hundreds of clients share one heap, and should not wait for its collection.
    const heap = "--v8-flags=--max-semi-space-size=64";
    return [Deno.execPath(), "run", "-qA", heap, fileURLToPath(TYPESCRIPT_SOURCE)];
  }
  const binary = `${directory}/go_clients`;
  await runOrThrow("go", ["build", "-o", binary, fileURLToPath(GO_SOURCE)], {
    env: { GOPATH, GO111MODULE: "off", CGO_ENABLED: "0", GOTMPDIR: directory },
    signal: interruption,
  });
  return [binary];
}
