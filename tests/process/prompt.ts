// Command lines of a prompt, run without a shell.

import { run } from "../../tools/run.ts";

/** Splits a line into words at spaces, as a shell does with plain and quoted words. */
export function wordsOf(line: string): readonly string[] {
  const words = line.matchAll(/'([^']*)'|"([^"]*)"|(\S+)/g);
  return [...words].map(([, single, double, plain]) => single ?? double ?? plain ?? "");
}

/** Runs `curl` and returns its output. */
export async function curl(args: readonly string[]): Promise<string> {
  const { stdout, stderr } = await run("curl", ["--silent", "--show-error", ...args]);
  return stdout + stderr;
}
