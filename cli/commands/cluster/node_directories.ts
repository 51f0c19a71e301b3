/**
 * Finds the data of nodes inside a directory such as that of `raftkv cluster`.
 *
 * @module
 */

/** Returns the names of the directories in `path` that have a log; none if it cannot be read. */
export function nodesBelow(path: string): readonly string[] {
  return namesIn(path).filter((name) => hasLog(`${path}/${name}`)).sort();
}

/** Whether a directory has a segment of a log. */
export function hasLog(path: string): boolean {
  return namesIn(path).some((name) => /^wal-.*\.log$/.test(name));
}

function namesIn(path: string): readonly string[] {
  try {
    return Array.from(Deno.readDirSync(path), ({ name }) => name);
  } catch {
    // Whoever opens the directory reports why that fails.
    return [];
  }
}
