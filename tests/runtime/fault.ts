// The tests of this folder pass while Deno has a fault that RaftKV works around. A failure names the
// code that can go as soon as RaftKV requires that release of Deno.

import { assert } from "@std/assert";
import { Program, type ProgramEnd } from "../support/harness/program.ts";
import type { Finished } from "../../tools/run.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";

/** The address of every server in these tests. */
export const LOOPBACK = { hostname: "127.0.0.1", port: 0 };

/** Fails if the fault is gone. `workarounds` says for each file what becomes needless then. */
export function assertFault(isThere: boolean, workarounds: Readonly<Record<string, string>>): void {
  const lines = Object.entries(workarounds).map(([path, needless]) => {
    // Advice must not outlive its file.
    Deno.statSync(new URL(`../../${path}`, import.meta.url));
    return `\n  ${path}: ${needless}`;
  });
  assert(isThere, `Deno ${Deno.version.deno} no longer has this fault.${lines.join("")}`);
}

/** Whether a function throws. */
export function throws(call: () => unknown): boolean {
  try {
    call();
    return false;
  } catch {
    return true;
  }
}

/** The options of a script's process. */
export interface ScriptOptions {
  readonly flags?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Commands of `sh` that set the limits of the process. */
  readonly limits?: string;
}

/** Runs JavaScript in a process of its own, which may crash. */
export async function runScript(
  script: string,
  { flags = [], env = {}, limits }: ScriptOptions = {},
): Promise<ProgramEnd & Finished> {
  using files = new TemporaryDirectory();
  const args = ["run", "--no-config", "--no-prompt", ...flags, files.write("script.js", script)];
  const options = {
    cwd: files.path,
    env: { DENO_DIR: files.path, DENO_NO_UPDATE_CHECK: "1", ...env },
  };
  await using program = limits === undefined
    ? new Program(Deno.execPath(), args, options)
    : new Program("sh", ["-c", `${limits}; exec "$0" "$@"`, Deno.execPath(), ...args], options);
  const { code, signal } = await program.ended;
  return { code, signal, stdout: program.stdout, stderr: program.stderr };
}

/** Runs JavaScript in a process of its own, and returns the JSON that it prints. */
export async function resultOfScript(script: string, options?: ScriptOptions): Promise<unknown> {
  const { code, stdout, stderr } = await runScript(script, options);
  assert(code === 0, stderr);
  return JSON.parse(stdout);
}

/** Returns options that note the name of each option that the runtime looks for. */
export function notingNames<Options extends object>(options: Options, names: string[]): Options {
  return new Proxy(options, {
    get(target, name) {
      names.push(String(name));
      return Reflect.get(target, name);
    },
  });
}
