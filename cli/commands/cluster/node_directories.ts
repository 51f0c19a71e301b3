// Finds the data of nodes inside a directory such as that of `raftkv cluster`.

import { isIndexOfRestoredStore } from "@raftkv/core/identity";
import { loadNodePathModule } from "../../builtins.ts";
import type { CliContext } from "../../context.ts";
import { UsageError } from "../../failures.ts";

/**
 * Returns the names of the subdirectories of `path` that contain a write-ahead log; empty if `path`
 * cannot be read.
 */
export function listNodeDirectories(path: string): readonly string[] {
  return listDirectoryNames(path).filter((name) => hasLog(`${path}/${name}`)).sort();
}

/** Whether a directory contains a segment file of a write-ahead log. */
export function hasLog(path: string): boolean {
  return listDirectoryNames(path).some((name) => /^wal-.*\.log$/.test(name));
}

/**
 * Whether `raftkv snapshot restore` has written a directory, and no node has opened it since. A node
 * creates the file `incarnation` at its first start.
 */
export function isFreshlyRestored(path: string): boolean {
  const names = listDirectoryNames(path);
  const indexOf = (name: string) => Number(/^snapshot-(\d+)\.bin$/.exec(name)?.[1]);
  return !names.includes("incarnation") && names.map(indexOf).some(isIndexOfRestoredStore);
}

/**
 * Under `deno task`, refuses a relative data path that has no data in the current folder, but has
 * some in the project's folder. The tasks of earlier releases put the data there, so a node that
 * started empty would seem to have lost it.
 *
 * @throws {UsageError} with both paths
 */
export function checkDataNotLeftInProject(path: string, { projectDirectory }: CliContext): void {
  const hasData = (path: string) => hasLog(path) || listNodeDirectories(path).length > 0;
  const { isAbsolute, join, resolve } = loadNodePathModule();
  if (projectDirectory === undefined || isAbsolute(path) || hasData(path)) return;
  const other = join(projectDirectory, path);
  if (!hasData(other)) return;
  throw new UsageError(
    `Cannot choose the data directory "${path}": Only the project's folder has it; ` +
      `use --data ${other} for that data, or --data ${resolve(path)} to start empty`,
  );
}

function listDirectoryNames(path: string): readonly string[] {
  try {
    return Array.from(Deno.readDirSync(path), ({ name }) => name);
  } catch {
    // Whoever opens the directory reports why that fails.
    return [];
  }
}
