// What the comparing tasks share: the checks before a run, and the report of its steps.

import { run } from "../../tools/run.ts";
import { usageError } from "../../tools/usage_error.ts";
import { hasCommit } from "./baseline.ts";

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

/** Ends the process unless a program is installed. */
export async function requireProgram(program: string, debianPackage: string): Promise<void> {
  if (await versionOf(program) !== null) return;
  const remedy = `apt-get install ${debianPackage}`;
  console.error(`Cannot run the bench: ${program} is not installed (${remedy})`);
  Deno.exit(1);
}

/** Ends a task with a usage error unless the Git history has a commit. */
export async function requireCommit(task: string, commit: string): Promise<void> {
  if (await hasCommit(commit)) return;
  usageError(task, `Cannot find the commit ${commit} in the Git history`);
}

/** Returns the part that `--only` names, or all without it. Another name is a usage error. */
export function chooseParts<T>(
  task: string,
  { parts, only }: { readonly parts: Record<string, T>; readonly only: string | undefined },
): T[] {
  if (only === undefined) return Object.values(parts);
  if (Object.hasOwn(parts, only)) return [parts[only]!];
  usageError(task, `Cannot take --only ${only}: Choose ${Object.keys(parts).join(" or ")}`);
}

/** Prints a step with the time of day. */
export function reportStep(what: string): void {
  console.error(`${new Date().toISOString().slice(11, 19)} ${what}`);
}
