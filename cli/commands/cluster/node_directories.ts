// Finds the data of nodes inside a directory such as that of `raftkv cluster`.

import { nodePath } from "../../builtins.ts";
import type { CliContext } from "../../context.ts";
import { UsageError } from "../../failures.ts";

/** Returns the names of the directories in `path` that have a log; none if it cannot be read. */
export function nodesBelow(path: string): readonly string[] {
  return namesIn(path).filter((name) => hasLog(`${path}/${name}`)).sort();
}

/** Whether a directory has a segment of a log. */
export function hasLog(path: string): boolean {
  return namesIn(path).some((name) => /^wal-.*\.log$/.test(name));
}

/**
 * Refuses to begin a data directory in the user's folder while the project's has data under the same
 * relative path. The tasks of earlier releases put it there, and a node would seem to have lost it.
 *
 * @throws {UsageError} with both paths
 */
export function checkNotInProject(path: string, { projectDirectory }: CliContext): void {
  const hasData = (path: string) => hasLog(path) || nodesBelow(path).length > 0;
  const { isAbsolute, join, resolve } = nodePath();
  if (projectDirectory === undefined || isAbsolute(path) || hasData(path)) return;
  const other = join(projectDirectory, path);
  if (!hasData(other)) return;
  throw new UsageError(
    `Cannot choose the data directory "${path}": Only the project's folder has it; ` +
      `use --data ${other} for that data, or --data ${resolve(path)} to start empty`,
  );
}

function namesIn(path: string): readonly string[] {
  try {
    return Array.from(Deno.readDirSync(path), ({ name }) => name);
  } catch {
    // Whoever opens the directory reports why that fails.
    return [];
  }
}
