// The licence notices of the packages in a bundle.
//
// The bundle ends with them. `licenses.txt` repeats them in dist/, the npm package, the archives
// and the image. The binary and the image also contain Deno, whose components they do not list.

import { existsSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { ROOT } from "../build_step.ts";

/** The name of the file of notices in a page, a package or an archive. */
export const NOTICES = "licenses.txt";

const SEPARATOR = `\n\n${"=".repeat(79)}\n\n`;

/** A package from npm, in Deno's cache. */
export interface NpmPackage {
  /** Its name and version, such as `ws@8.23.0`. */
  readonly label: string;
  readonly folder: string;
}

/** Returns the package that contains a file of the cache. */
export function packageOf(path: string): NpmPackage {
  const folder = dirname(path);
  const manifest = join(folder, "package.json");
  const { name, version } = JSON.parse(
    existsSync(manifest) ? Deno.readTextFileSync(manifest) : "{}",
  );
  // Some packages have further manifests in their subfolders.
  if (folder.endsWith(join(`${name}`, `${version}`))) {
    return { label: `${name}@${version}`, folder };
  }
  if (folder === path) throw new Error("Cannot bundle: A file of the cache is in no package");
  return packageOf(folder);
}

/**
 * Returns the notices of RaftKV, of a bundle's npm packages, and of its sources from JSR.
 *
 * @throws {Error} if a licence is unknown.
 */
export function noticesOf(packages: readonly NpmPackage[], sources: readonly string[]): string {
  // The standard library comes without a licence file, both from JSR and as deno-std.
  const standard = noticeOf("Deno Standard Library", join(ROOT, "tools/links"));
  const isStandard = (source: string) => source.includes("/@std/");
  const unknown = sources.find((source) => /https?:/.test(source) && !isStandard(source));
  if (unknown !== undefined) throw new Error(`Cannot bundle ${unknown}: Its licence is unknown`);
  return joinNotices([
    noticeOf("RaftKV", ROOT),
    ...sources.some(isStandard) ? [standard] : [],
    ...packages.map(({ label, folder }) =>
      label.startsWith("deno-std@") ? standard : noticeOf(label, folder)
    ),
  ]);
}

/** Joins notices or files of notices, and lists each notice once. */
export function joinNotices(texts: readonly string[]): string {
  const notices = new Set(texts.flatMap((text) => text.trim().split(SEPARATOR)));
  return `${[...notices].sort().join(SEPARATOR)}\n`;
}

function noticeOf(label: string, folder: string): string {
  const texts = readdirSync(folder).filter((name) => /^(?:licen[cs]e|notice)\b/i.test(name)).sort()
    .map((name) => Deno.readTextFileSync(join(folder, name)).replaceAll("\r", "").trim());
  if (texts.length === 0) throw new Error(`Cannot bundle ${label}: It has no licence file`);
  return [label, ...texts].join("\n\n");
}
