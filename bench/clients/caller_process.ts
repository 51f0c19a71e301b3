// A process of `caller.ts`. It lasts for all rounds, so that its compiler stays warm.

import { fileURLToPath } from "node:url";
import { ETCD_PACKAGE, installLargePackage } from "../../tests/support/harness/large_package.ts";
import { Program } from "../../tests/support/harness/program.ts";
import { runOrThrow } from "../../tools/run.ts";
import type { SystemName } from "../compare/system.ts";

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
export class CallerProcess implements AsyncDisposable {
  readonly system: Target;
  readonly #program: Program;
  #onLine: (line: string) => void = () => {};

  constructor(system: Target, { command: [runtime, ...flags], directory, caFile }: CallerOptions) {
    const library = system.name === "etcd" ? "etcd3" : "raftkv";
    const args = [...flags, BUNDLE, library, system.nodes.map(({ url }) => url).join(), caFile];
    this.system = system;
    this.#program = new Program(runtime, args, {
      cwd: directory,
      onLine: (line) => this.#onLine(line),
    });
  }

  /** Runs a load as `caller.ts` takes it, and returns its calls in a second. Rejects if one fails. */
  async run(load: string): Promise<number> {
    const printed = new Promise<string>((resolve) => this.#onLine = resolve);
    // If the process has ended, its own output has the cause.
    await this.#program.write(`${load}\n`).catch(() => {});
    const rate = Number(await Promise.race([printed, this.#program.ended]));
    if (rate > 0) return rate;
    throw new Error(`Cannot run ${load} at ${this.system.name}: ${this.#program.stderr}`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#program.kill();
  }
}
