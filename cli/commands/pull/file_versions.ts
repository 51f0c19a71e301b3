// Lets `pull --watch` notice that its files were replaced or deleted, by itself or by another pull.

import { join } from "node:path";

/** The inode and modification time of each file, by its name in the folder. */
export type InodeAndMtimeByName = ReadonlyMap<string, string>;

/** Returns the versions of those files that exist. */
export function readFileVersions(folder: string, names: Iterable<string>): InodeAndMtimeByName {
  const versions = new Map<string, string>();
  for (const name of new Set(names)) {
    try {
      const { ino, mtime, isFile } = Deno.lstatSync(join(folder, name));
      if (isFile) versions.set(name, `${ino} ${mtime?.getTime()}`);
    } catch {
      // It is gone, or its folder is.
    }
  }
  return versions;
}

/** Whether two `InodeAndMtimeByName` list the same files in the same versions. */
export function areSameFileVersions(a: InodeAndMtimeByName, b: InodeAndMtimeByName): boolean {
  return a.size === b.size && a.entries().every(([name, version]) => b.get(name) === version);
}
