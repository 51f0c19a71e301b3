// Compares the keys of one revision with a folder. It never follows a symbolic link within the
// folder.

import { join } from "node:path";
import type { IsExcluded } from "../../sources/exclusion.ts";
import { fileHasWantedContent, type WantedFile } from "./file_content.ts";
import { ancestorFoldersOf, foldedName, isHidden, whyFileNameIsUnsafe } from "./file_name.ts";

/** The folder that a pull writes to, and the rules for which files it may touch. */
export interface TargetFolder {
  readonly folder: string;
  readonly isExcluded: IsExcluded;
  readonly mayDelete: boolean;
  /** Whether a file or folder must not be deleted. The name of a folder ends in a slash. */
  readonly isProtected: (name: string, found: Deno.FileInfo) => boolean;
  /** Whether the folder's file system is case-insensitive. */
  readonly ignoresCase: () => boolean;
}

/** A file to create or to replace. */
export interface PlannedFileWrite extends WantedFile {
  /** The existing file that this write replaces; null if there is none. */
  readonly old: Deno.FileInfo | null;
  /** The deepest existing folder on the file's path; empty for the target folder itself. */
  readonly nearestFolder: string;
}

/** The differences between a folder and a prefix. All names are paths in the folder, with slashes. */
export interface PullPlan {
  readonly writes: readonly PlannedFileWrite[];
  /** The regular files to delete. */
  readonly deletions: readonly string[];
  /**
   * The files and folders that must be deleted before the writes, because they occupy a path that a
   * write needs. A folder comes after its contents.
   */
  readonly blockingPaths: readonly string[];
  readonly skipped: readonly { readonly name: string; readonly reason: string }[];
  /**
   * The names of all keys that have a file after the pull, whether it is written or already up to
   * date.
   */
  readonly files: readonly string[];
  /** The existing folders in which files of these keys are staged. */
  readonly folders: ReadonlySet<string>;
}

/**
 * Compares the keys with the folder, and returns what to write, delete and skip. It changes
 * nothing.
 *
 * @throws {Error} if a folder cannot be read
 */
export function planPull(keys: readonly WantedFile[], target: TargetFolder): PullPlan {
  const skipped: { name: string; reason: string }[] = [];
  const collisions = new NameCollisionDetector(target);
  const usable = keys.filter(({ name }) => !target.isExcluded(name)).filter(({ name }) => {
    const reason = whyFileNameIsUnsafe(name) ?? collisions.add(name);
    if (reason !== null) skipped.push({ name, reason });
    return reason === null;
  });
  const disk = new TargetFolderCache(target);
  const names = new Set(keys.map(({ name }) => name));
  const deletions = new Set(
    target.mayDelete
      ? disk.listing.files.filter((name) => !names.has(name) && !collisions.isAlias(name))
      : [],
  );
  const keyFolders = new Set(usable.flatMap(({ name }) => ancestorFoldersOf(name)));
  const writes: PlannedFileWrite[] = [];
  const blockingPaths = new Set<string>();
  const folders = new Set([""]);
  const files: string[] = [];
  for (const wanted of usable) {
    const { name } = wanted;
    const location = disk.locationOf(name, deletions);
    // Of the keys `a` and `a/b`, the one that already has a file wins, and otherwise `a/b`.
    if ("reason" in location || location.old === null && keyFolders.has(name)) {
      const reason = "reason" in location
        ? location.reason
        : "other keys need a folder of the same name";
      skipped.push({ name, reason });
      continue;
    }
    const { old, nearestFolder } = location;
    files.push(name);
    folders.add(nearestFolder);
    for (const blockingPath of location.blockingPaths) blockingPaths.add(blockingPath);
    const path = join(target.folder, name);
    const isEqual = old !== null && fileHasWantedContent({ path, size: old.size }, wanted);
    if (!isEqual) writes.push({ ...wanted, old, nearestFolder });
  }
  return {
    writes,
    deletions: files.length === 0 ? [] : [...deletions],
    blockingPaths: [...blockingPaths],
    skipped,
    files,
    folders,
  };
}

/**
 * Detects names of keys or folders that differ only in case or Unicode form, and so collide on a
 * case-insensitive file system.
 */
class NameCollisionDetector {
  /** The first spelling of each folded name. */
  readonly #first = new Map<string, string>();
  readonly #target: TargetFolder;
  #ignoresCase: boolean | undefined;

  constructor(target: TargetFolder) {
    this.#target = target;
  }

  /** Adds a name, or returns the reason why it collides with an earlier one. */
  add(name: string): string | null {
    const paths = [...ancestorFoldersOf(name), name];
    if (paths.some((path) => this.isAlias(path))) {
      return "the file system cannot tell its name from that of another key";
    }
    for (const path of paths) this.#first.set(foldedName(path), path);
    return null;
  }

  /** Whether a name is another spelling of one that was added, and means the same file. */
  isAlias(name: string): boolean {
    const first = this.#first.get(foldedName(name)) ?? name;
    return first !== name && (this.#ignoresCase ??= this.#target.ignoresCase());
  }
}

/** Where a key's file goes and what is there now, or the reason why it cannot be written. */
type FilePlacement =
  | { readonly reason: string }
  | Pick<PlannedFileWrite, "old" | "nearestFolder"> & Pick<PullPlan, "blockingPaths">;

/** All entries of the target folder, grouped by whether a pull may delete them. */
interface EntriesByDeletability {
  /** The regular files that are not hidden, excluded or protected. */
  readonly files: string[];
  /** The folders that were read, each listed after its subfolders. */
  readonly folders: string[];
  /** All other entries, which a pull never deletes. */
  readonly others: string[];
}

/** A cached view of the files that are currently in the target folder. */
class TargetFolderCache {
  readonly #target: TargetFolder;
  readonly #found = new Map<string, Deno.FileInfo | null>();
  #listing: EntriesByDeletability | undefined;

  constructor(target: TargetFolder) {
    this.#target = target;
  }

  get listing(): EntriesByDeletability {
    return this.#listing ??= this.#list("", { files: [], folders: [], others: [] });
  }

  locationOf(name: string, deletions: ReadonlySet<string>): FilePlacement {
    let nearestFolder = "";
    for (const folder of ancestorFoldersOf(name)) {
      const found = this.#find(folder);
      if (found === null) return { old: null, nearestFolder, blockingPaths: [] };
      if (deletions.has(folder)) return { old: null, nearestFolder, blockingPaths: [folder] };
      if (found.isSymlink) return { reason: "its path leads through a link" };
      if (!found.isDirectory) return { reason: "a file exists where its path needs a folder" };
      nearestFolder = folder;
    }
    const old = this.#find(name);
    if (old === null || old.isFile) return { old, nearestFolder, blockingPaths: [] };
    if (old.isSymlink) return { reason: "its file is a link" };
    if (!old.isDirectory) return { reason: "a device, pipe or socket exists at its path" };
    const blockingPaths = this.#target.mayDelete ? this.#pathsToClear(name, deletions) : null;
    if (blockingPaths === null) return { reason: "a folder exists at its path" };
    return { old: null, nearestFolder, blockingPaths };
  }

  /**
   * If `deletions` removes every file in a folder, returns those files, the subfolders and the
   * folder itself, in an order in which they can be deleted. Otherwise returns null.
   */
  #pathsToClear(folder: string, deletions: ReadonlySet<string>): string[] | null {
    const { files, folders, others } = this.listing;
    const isWithin = (name: string) => name.startsWith(`${folder}/`);
    const within = files.filter(isWithin);
    const isEmptied = folders.includes(folder) && !others.some(isWithin) &&
      within.every((name) => deletions.has(name));
    return isEmptied ? [...within, ...folders.filter(isWithin), folder] : null;
  }

  #find(name: string): Deno.FileInfo | null {
    if (!this.#found.has(name)) this.#found.set(name, lstatOrNull(join(this.#target.folder, name)));
    return this.#found.get(name) ?? null;
  }

  #list(folder: string, listing: EntriesByDeletability): EntriesByDeletability {
    // A dry run does not create the target.
    if (this.#find(folder) === null) return listing;
    const entries = [...Deno.readDirSync(join(this.#target.folder, folder))];
    for (const entry of entries.sort((a, b) => a.name < b.name ? -1 : 1)) {
      const name = folder === "" ? entry.name : `${folder}/${entry.name}`;
      const listed = entry.isDirectory ? `${name}/` : name;
      const found = isHidden(entry.name) || this.#target.isExcluded(listed)
        ? null
        : this.#find(name);
      // A name that is not UTF-8 is listed, but cannot be found.
      const isLeftOut = found === null || this.#target.isProtected(listed, found);
      if (!isLeftOut && entry.isFile) listing.files.push(name);
      else if (!isLeftOut && entry.isDirectory) this.#list(name, listing);
      else listing.others.push(name);
    }
    listing.folders.push(folder);
    return listing;
  }
}

function lstatOrNull(path: string): Deno.FileInfo | null {
  try {
    return Deno.lstatSync(path);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return null;
    throw error;
  }
}
