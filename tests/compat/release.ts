// An earlier release from the Git history, which can run beside today's code.

import { fileURLToPath, pathToFileURL } from "node:url";
import { runOrThrow } from "../../tools/run.ts";
import { isInstalled } from "../support/harness/installed.ts";
import type { Need } from "../support/needs.ts";

/** The first release with whose programs, data and peers every later one is compatible. */
export const FIRST_RELEASE = "6f5ffdb";

/** The release that added tokens, the audit and Deno KV. */
export const SECOND_RELEASE = "25ac5b1";

/** The release that added deadlines, etcd's API and healing. */
export const THIRD_RELEASE = "12989dbe";

/** The release that added the ids of proposals and stores, and the versions of a program's machine. */
export const FOURTH_RELEASE = "13c6f511";

/** The release that added the history of the log, and the comparison of contents. */
export const FIFTH_RELEASE = "afd0609d";

/** The release that added `raftkv sync`, and the memory of a node's process in its status. */
export const SIXTH_RELEASE = "b1d75142";

/** The release that added mirrors and registrations, their commands, and `raftkv top`. */
export const SEVENTH_RELEASE = "7b6b5809";

/** The release that added namespaces, and the checks of `raftkv register`. */
export const EIGHTH_RELEASE = "92b887b7";

/** The release that added Deno KV calls over the WebSocket, and direct calls to an embedded node. */
export const NINTH_RELEASE = "0a7fc4dc";

/** The release that added the order of embedded writes, and the warnings of an embedded node. */
export const TENTH_RELEASE = "7152ec6f";

/** The release that added embedded members in a Worker. */
export const ELEVENTH_RELEASE = "5a10da47";

/** The newest cluster version that each release knows, oldest release first. */
const CLUSTER_VERSIONS: ReadonlyMap<string, number> = new Map([
  [FIRST_RELEASE, 2],
  [SECOND_RELEASE, 2],
  [THIRD_RELEASE, 4],
  [FOURTH_RELEASE, 7],
  [FIFTH_RELEASE, 10],
  [SIXTH_RELEASE, 10],
  [SEVENTH_RELEASE, 10],
  [EIGHTH_RELEASE, 10],
  [NINTH_RELEASE, 10],
  [TENTH_RELEASE, 10],
  [ELEVENTH_RELEASE, 10],
]);

/** All earlier releases, oldest first. */
export const RELEASES: readonly string[] = [...CLUSTER_VERSIONS.keys()];

/** Returns all that a release knows, of a list with what each release added. */
export function knownTo<T>(commit: string, added: readonly (readonly T[])[]): readonly T[] {
  if (!RELEASES.includes(commit)) throw new RangeError(`Cannot find the release: ${commit}`);
  return added.slice(0, RELEASES.indexOf(commit) + 1).flat();
}

/** Returns the newest cluster version that a release knows. */
export function clusterVersionOf(commit: string): number {
  return CLUSTER_VERSIONS.get(commit)!;
}

/** Whether a release is older than another. */
export function isBefore(commit: string, other: string): boolean {
  return RELEASES.indexOf(commit) < RELEASES.indexOf(other);
}

/** Returns a file with what a release exports, accepts or answers. */
export function promisedBy(commit: string, name: string): URL {
  return new URL(`promised/${commit}/${name}`, import.meta.url);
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
  const output = `${entry.replaceAll("/", "_")}.js`;
  const cwd = fileURLToPath(new URL("..", main));
  await runOrThrow(Deno.execPath(), ["bundle", "--quiet", "--output", output, entry], { cwd });
  return await import(new URL(`../${output}`, main).href);
}

/** Makes a new directory a repository that reads this checkout's history and cannot change it. */
export function shareHistory(directory: string): void {
  check(git("clone", "--quiet", "--shared", "--no-checkout", ".", directory));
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
