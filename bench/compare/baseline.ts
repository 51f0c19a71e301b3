// An earlier commit of RaftKV, as a further system.

import { CHECKOUT } from "../../tests/support/harness/checkout.ts";
import { run, runOrThrow } from "../../tools/run.ts";

/** The commit of the last release. */
export const LAST_RELEASE = "154afb55";

/** Whether the Git history has a commit. An archive or a shallow clone may not. */
export async function hasCommit(commit: string): Promise<boolean> {
  const args = ["-C", CHECKOUT, "cat-file", "-e", `${commit}^{commit}`];
  return await run("git", args).then(({ code }) => code === 0, () => false);
}

/** Writes the files of a commit into an empty directory. */
export async function unpackCommit(commit: string, directory: string): Promise<void> {
  const archive = `${directory}/files.tar`;
  await runOrThrow("git", ["-C", CHECKOUT, "archive", "--output", archive, commit]);
  await runOrThrow("tar", ["-xf", archive, "-C", directory]);
}

/** Builds a commit in an empty directory, with its own tools, and returns the path of its bundle. */
export async function buildCommit(commit: string, directory: string): Promise<string> {
  await unpackCommit(commit, directory);
  await runOrThrow(Deno.execPath(), ["task", "-q", "build", "bundle"], { cwd: directory });
  return `${directory}/dist/raftkv.js`;
}
