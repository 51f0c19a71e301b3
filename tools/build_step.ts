// Programs that a task runs to build a package.

import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { run } from "./run.ts";

/** The root of the checkout. */
export const ROOT: string = fileURLToPath(new URL("../", import.meta.url));

/** Runs a program and returns its output. If it fails, the task ends with its complaint. */
export async function step(
  [program = "", ...args]: readonly string[],
  cwd: string = ROOT,
): Promise<string> {
  const executable = program === "deno" ? Deno.execPath() : program;
  // Without COPYFILE_DISABLE, tar on macOS adds a hidden file for each file.
  const env = { COPYFILE_DISABLE: "1" };
  const { code, stdout, stderr } = await run(executable, args, { cwd, env });
  if (code === 0) return stdout;
  console.error(stderr.trim());
  Deno.exit(code);
}

/** Creates a directory that is removed when the task ends, also if a step fails. */
export function scratchDirectory(): string {
  const path = Deno.realPathSync(Deno.makeTempDirSync({ prefix: "raftkv_build_" }));
  addEventListener("unload", () => Deno.removeSync(path, { recursive: true }));
  return path;
}

/** Resolves a path from the directory in which the task was called. */
export function fromCaller(path: string): string {
  return resolve(Deno.env.get("INIT_CWD") ?? ".", path);
}
