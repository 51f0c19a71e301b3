// The output of a program that must succeed.

import { assertEquals } from "@std/assert";
import { Program } from "../../../support/harness/program.ts";

/** Far longer than any of these programs takes. */
const RUN_MS_MAX = 600_000;

/** Waits for a program to end, and returns its standard output without the spaces around it. */
export async function outputOf(program: Program): Promise<string> {
  const timer = setTimeout(() => program.signal("SIGKILL"), RUN_MS_MAX);
  const { code } = await program.ended;
  clearTimeout(timer);
  assertEquals(code, 0, `${program.stdout}\n${program.stderr.slice(-4_000)}`);
  return program.stdout.trim();
}

/** Returns why a command fails on this machine, or null if it succeeds. */
export async function whyFailing(what: string, [name = "", ...args]: string[]) {
  try {
    await outputOf(new Program(name, args));
    return null;
  } catch {
    return `${what} is not installed`;
  }
}
