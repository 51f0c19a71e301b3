// The last release, and a commit from the Git history that runs beside today's code.

import { fileURLToPath, pathToFileURL } from "node:url";
import { runOrThrow } from "../../tools/run.ts";
import { isInstalled } from "../support/harness/installed.ts";
import type { Need } from "../support/needs.ts";

/** The release whose programs keep working, and from which a rolling upgrade works. */
export const LAST_RELEASE = "154afb55";

/** The newest cluster version that {@linkcode LAST_RELEASE} knows. */
export const LAST_RELEASE_CLUSTER_VERSION = 11;

/** Returns a file with what {@linkcode LAST_RELEASE} accepts or answers. */
export function promised(name: string): URL {
  return new URL(`promised/${LAST_RELEASE}/${name}`, import.meta.url);
}

const CHECKOUT: string = fileURLToPath(new URL("../../", import.meta.url));

/** Returns the need for a release in the Git history, which an archive or a shallow clone lacks. */
export function historyOf(commit: string): Need {
  if (!isInstalled("git")) return "git";
  const { success } = git("cat-file", "-e", `${commit}^{commit}`);
  return { whyMissing: success ? null : `the Git history does not reach back to ${commit}` };
}

/**
 * Writes the files of a release into a directory.
 *
 * @returns the URL of its program
 */
export function unpackRelease(commit: string, directory: string): string {
  const archive = `${directory}.tar`;
  try {
    check(git("archive", "--output", archive, commit));
    Deno.mkdirSync(directory);
    check(run("tar", ["-xf", archive, "-C", directory]));
  } finally {
    Deno.removeSync(archive);
  }
  return pathToFileURL(`${directory}/cli/main.ts`).href;
}

/**
 * Imports a module of an unpacked release as a bundle. Imported as source, it would get the
 * internal modules of today's packages.
 *
 * @param main The URL of the release's program.
 * @param entry The path of the module in the release.
 */
export async function importBundled<Module>(main: string, entry: string): Promise<Module> {
  return await import(await bundleModule(main, entry));
}

/** Writes the bundle of {@linkcode importBundled}, and returns its URL. */
export async function bundleModule(main: string, entry: string): Promise<string> {
  const output = `${entry.replaceAll("/", "_")}.js`;
  const cwd = fileURLToPath(new URL("..", main));
  await runOrThrow(Deno.execPath(), ["bundle", "--quiet", "--output", output, entry], { cwd });
  return new URL(`../${output}`, main).href;
}

/** Unpacks a release into a folder that is gone when the work is done. */
export async function withRelease(
  commit: string,
  work: (release: { readonly directory: string; readonly main: string }) => Promise<void>,
): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "raftkv_" });
  try {
    const directory = `${folder}/release`;
    await work({ directory, main: unpackRelease(commit, directory) });
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

function git(...args: readonly string[]): Deno.CommandOutput {
  return run("git", ["-C", CHECKOUT, ...args]);
}

function run(program: string, args: readonly string[]): Deno.CommandOutput {
  return new Deno.Command(program, { args: [...args] }).outputSync();
}

function check({ success, stderr }: Deno.CommandOutput): void {
  if (success) return;
  throw new Error(`Cannot unpack a release: ${new TextDecoder().decode(stderr).trim()}`);
}
