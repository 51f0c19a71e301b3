/**
 * `@std/fs/walk` for machines that reach npm but not JSR: `deno-std` leaves `@std/fs` out
 * (tools/links/README.md).
 *
 * @module
 */

import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** A file that was found. */
export interface WalkEntry extends Deno.DirEntry {
  /** The root's path, and from there on the file's. */
  path: string;
}

/** Selects the files to find. Directories and symbolic links are never returned. */
export interface WalkOptions {
  includeDirs: false;
  includeSymlinks: false;
  /** Extensions of the files to find. */
  exts?: `.${string}`[];
  /** Paths to skip; a directory is skipped with all its content. */
  skip?: RegExp[];
}

/** Finds the files below `root`. */
export function* walkSync(
  root: string | URL,
  options: WalkOptions,
): IterableIterator<WalkEntry> {
  const { exts = [""], skip = [] } = options;
  const isSkipped = (path: string) => skip.some((pattern) => path.match(pattern) !== null);
  const folder = root instanceof URL ? fileURLToPath(root) : root;
  if (isSkipped(folder)) return;
  for (const entry of Deno.readDirSync(folder)) {
    const path = join(folder, entry.name);
    if (entry.isDirectory) yield* walkSync(path, options);
    if (!entry.isFile || isSkipped(path)) continue;
    if (exts.some((end) => path.endsWith(end))) yield { path, ...entry };
  }
}
