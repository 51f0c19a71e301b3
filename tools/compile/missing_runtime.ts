// The way out where `deno compile` cannot fetch its runtime, `denort`: npm does not have it, and
// some machines cannot reach Deno's own server.

import { V8_FLAGS } from "../../cli/program.ts";

/**
 * Permissions of the binary and the npm package. Deno shows the limits of a cgroup's parents only to a
 * program that has all. A node reads them, and then gives up what it does not need.
 */
export const INSTALLED_PERMISSIONS: readonly string[] = ["--no-prompt", "--allow-all"];

/** The fewest permissions with which every command works, as `deno run` takes them. */
export const PERMISSIONS: readonly string[] = [
  "--no-prompt",
  "--allow-net",
  "--allow-read",
  "--allow-write",
  "--allow-run",
  "--allow-sys=statfs,systemMemoryInfo,hostname",
  "--allow-env=RAFTKV_*,NO_*,WS_*,HTTP*,http*,ALL_PROXY,all_proxy,no_proxy,JOURNAL_STREAM,DENO_KV_*,DENO_V8_FLAGS",
];

/**
 * Says which file is missing, where it belongs, and how to do without; null if Deno complains of
 * something else.
 *
 * @param complaint What `deno compile` wrote.
 */
export function describeMissingRuntime(
  complaint: string,
  { denoDir, bundle }: { readonly denoDir: string; readonly bundle: string },
): string | null {
  const [url, path] = /https:\/\/[^/\s]+\/(\S+\/denort\S*\.zip)/.exec(complaint) ?? [];
  if (url === undefined) return null;
  const flags = ["--no-config", ...PERMISSIONS].map(quoted).join(" ");
  return `Cannot build the binary: deno compile cannot fetch its runtime, denort

On a machine that can, fetch
  ${url}
put it here, under this name, and run the task again:
  ${denoDir}/dl/${path}

Or do without a binary. ${bundle} is the same program for any machine that has Deno:
  deno run ${flags} --v8-flags=${V8_FLAGS} ${quoted(bundle)}`;
}

/** A word for a shell, which would take a star for a pattern. */
function quoted(word: string): string {
  return /^[\w./=-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}
