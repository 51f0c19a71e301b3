// The version of a program that a benchmark needs.

import { run } from "../../tools/run.ts";

/** Returns the version that a program reports, or null if it is not installed. */
export async function versionOf(program: string): Promise<string | null> {
  try {
    const { stdout } = await run(program, ["--version"]);
    return /\d+(\.\d+)+/.exec(stdout)?.[0] ?? "unknown";
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return null;
    throw error;
  }
}
