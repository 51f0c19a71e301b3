// A process of `caller.ts`.

import { fileURLToPath } from "node:url";
import { ETCD_PACKAGE, installLargePackage } from "../../tests/support/harness/large_package.ts";
import { runOrThrow } from "../../tools/run.ts";
import type { SystemName } from "../compare/system.ts";
import { LoadProcess } from "./load_process.ts";

const SOURCE = new URL("./caller.ts", import.meta.url);
const BUNDLE = "caller.mjs";

/** Writes the program for both runtimes into a directory, and installs `etcd3` there. */
export async function buildCaller(directory: string): Promise<void> {
  const args = ["bundle", "--quiet", "--output", `${directory}/${BUNDLE}`, fileURLToPath(SOURCE)];
  await runOrThrow(Deno.execPath(), args);
  installLargePackage(ETCD_PACKAGE, directory);
}

/** The cluster of a client. */
export interface Target {
  readonly name: SystemName;
  readonly nodes: readonly { readonly url: string }[];
}

/** The surroundings of a {@linkcode CallerProcess}. */
export interface CallerOptions {
  /** The command line of the runtime. */
  readonly command: readonly [string, ...string[]];
  /** The directory of {@linkcode buildCaller}. */
  readonly directory: string;
  readonly caFile: string;
}

/** The client library of one system, in one runtime. */
export class CallerProcess extends LoadProcess {
  readonly system: Target;

  constructor(system: Target, { command, directory, caFile }: CallerOptions) {
    const library = system.name === "etcd" ? "etcd3" : "raftkv";
    const urls = system.nodes.map(({ url }) => url).join();
    super([...command, BUNDLE, library, urls, caFile], { name: system.name, cwd: directory });
    this.system = system;
  }
}
