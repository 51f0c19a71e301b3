// The file system operations that the store needs. Tests replace them with a disk that tears, loses
// and refuses writes.
//
// Assumptions about an implementation:
// - *sync-covers*: after `File.syncData` resolves, the file's bytes and size survive a power cut.
// - *directory-sync-covers*: after `Directory.sync` resolves, so do all earlier creations, renames
//   and removals in it.
// - *atomic-rename*: a crash leaves the old name or the new one.
// - *no-neighbours*: a write changes no byte outside its range, whatever happens.

import { DirectoryInUseError, DirectoryUnusableError } from "../errors.ts";

/** The file system operations that a store needs, so that tests can replace the real disk. */
export interface Vfs {
  /** Opens a directory, or null if there is none. */
  openDirectory(path: string): Promise<Directory | null>;

  /**
   * Opens a directory; makes it and its parents durably if there is none.
   *
   * @throws {DirectoryUnusableError} if it cannot be made or is no directory
   */
  createDirectory(path: string): Promise<Directory>;
}

/** An open directory of a {@linkcode Vfs}. Its methods take file names, not paths. */
export interface Directory {
  /** The path of the directory, for use in messages. */
  readonly path: string;
  /** Returns the names of the files, in no order. */
  list(): Promise<readonly string[]>;
  /** Creates an empty file, replacing any file of the same name. */
  create(name: string): Promise<File>;
  /** Opens an existing file. */
  open(name: string, mode: "read" | "write"): Promise<File>;
  /** Renames a file, replacing any file named `to`. Windows may refuse if that file is open. */
  rename(from: string, to: string): Promise<void>;
  /**
   * Removes a file.
   *
   * @param options With `isGradual`, a large file is freed in small steps, so that syncs of other
   *   files are not delayed for long. A reader that still has the file open then finds it
   *   truncated. `onStep` is called after each step.
   */
  remove(
    name: string,
    options?: { readonly isGradual: boolean; readonly onStep?: () => void },
  ): Promise<void>;
  /** Makes all earlier creations, renames and removals durable. */
  sync(): Promise<void>;
  /** Locks the file `name` exclusively; returns null if somebody else holds the lock. */
  tryLock(name: string): Promise<Lock | null>;
  /**
   * Returns an id, such as device and inode number, of the file that currently has this name under
   * the directory's path; null if there is none. No other file gets the id while this one is open.
   * Without this method, a store does not notice that its files were deleted or replaced.
   */
  fileId?(name: string): Promise<string | null>;
}

/** An open file. */
export interface File {
  /** Returns the current size. */
  sizeBytes(): Promise<number>;
  /** Reads until `target` is full; returns fewer bytes only at the end of the file. */
  readAt(offsetBytes: number, target: Uint8Array): Promise<number>;
  /**
   * Writes all of `bytes` at an offset. It is synchronous, because an asynchronous write costs
   * fifty times as much as the system call itself.
   *
   * @throws {NoSpaceError} if the disk is full; a part may have been written
   */
  writeAt(offsetBytes: number, bytes: Uint8Array): void;
  /**
   * Truncates the file.
   *
   * @throws {NoSpaceError} if the disk is full; the file is unchanged then
   */
  truncate(sizeBytes: number): Promise<void>;
  /** Makes the bytes and the size durable. */
  syncData(): Promise<void>;
  /** Closes the file. */
  close(): void;
}

/** A lock on a directory. */
export interface Lock {
  /** Releases the lock. */
  release(): void;
}

/** Reads the first bytes of a file, at most `bytesMax`. */
export async function readFirstBytes(file: File, bytesMax: number): Promise<Uint8Array> {
  const bytes = new Uint8Array(Math.min(await file.sizeBytes(), bytesMax));
  const count = await file.readAt(0, bytes);
  return bytes.subarray(0, count);
}

/**
 * Runs `work`, and closes `file` only if `work` throws. On success the file stays open for the
 * caller.
 */
export async function closeOnFailure<T>(
  file: Pick<File, "close">,
  work: () => Promise<T>,
): Promise<T> {
  try {
    return await work();
  } catch (error) {
    file.close();
    throw error;
  }
}

/** Returns the size of a file. */
export async function fileSizeBytesOf(directory: Directory, name: string): Promise<number> {
  const file = await directory.open(name, "read");
  try {
    return await file.sizeBytes();
  } finally {
    file.close();
  }
}

/** Writes a small file durably and atomically: a crash leaves either the old content or the new. */
export async function writeFileAtomic(
  directory: Directory,
  { name, text }: { readonly name: string; readonly text: string },
): Promise<void> {
  const unfinished = `${name}.new`;
  const file = await directory.create(unfinished);
  try {
    file.writeAt(0, new TextEncoder().encode(text));
    await file.syncData();
  } finally {
    file.close();
  }
  await directory.rename(unfinished, name);
  await directory.sync();
}

/**
 * Opens a directory that must exist.
 *
 * @throws {DirectoryUnusableError} if it does not
 */
export async function openExistingDirectory(vfs: Vfs, path: string): Promise<Directory> {
  const directory = await vfs.openDirectory(path);
  if (directory === null) throw new DirectoryUnusableError(path, "There is no such directory");
  return directory;
}

/** Name of the lock file of a data directory. The file is empty, and is never removed. */
export const LOCK_FILE_NAME = "LOCK";

/**
 * Locks a data directory.
 *
 * @throws {DirectoryInUseError} if another process holds the lock
 */
export async function lockDirectory(directory: Directory): Promise<Lock> {
  const lock = await directory.tryLock(LOCK_FILE_NAME);
  if (lock === null) throw new DirectoryInUseError(directory.path);
  return lock;
}
