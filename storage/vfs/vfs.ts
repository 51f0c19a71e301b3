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

/** A file system. */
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

/** A directory. */
export interface Directory {
  /** Its path, for messages. */
  readonly path: string;
  /** Returns the names of the files, in no order. */
  list(): Promise<readonly string[]>;
  /** Creates an empty file, in place of another of this name. */
  create(name: string): Promise<File>;
  /** Opens an existing file. */
  open(name: string, mode: "read" | "write"): Promise<File>;
  /** Renames a file, in place of another of the new name. Windows may refuse if that other is open. */
  rename(from: string, to: string): Promise<void>;
  /**
   * Removes a file.
   *
   * @param options With `isGradual`, a large file is freed in pieces, which delay no sync of another file
   *   for long. Whoever still has it open then finds it truncated.
   */
  remove(name: string, options?: { readonly isGradual: boolean }): Promise<void>;
  /** Makes all earlier creations, renames and removals durable. */
  sync(): Promise<void>;
  /** Locks the file `name` exclusively; returns null if it is locked. */
  tryLock(name: string): Promise<Lock | null>;
  /**
   * Returns the id of the file that has this name at the directory's path now; null if there is none. No
   * other file gets the id while this one is open. Without this method, a store does not notice that its
   * files were deleted or replaced.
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
   * Writes all of `bytes`. It is synchronous, because an asynchronous write costs fifty times the
   * system call.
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

/** The disk, the quota or the file size limit is reached. */
export class NoSpaceError extends Error {
  /** Always `NoSpaceError`. */
  override readonly name = "NoSpaceError";
}

/** Reads the first bytes of a file, at most `bytesMax`. */
export async function readStart(file: File, bytesMax: number): Promise<Uint8Array> {
  const bytes = new Uint8Array(Math.min(await file.sizeBytes(), bytesMax));
  const count = await file.readAt(0, bytes);
  return bytes.subarray(0, count);
}

/** Runs work that hands an open file on, and closes the file if the work fails. */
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
export async function sizeOf(directory: Directory, name: string): Promise<number> {
  const file = await directory.open(name, "read");
  try {
    return await file.sizeBytes();
  } finally {
    file.close();
  }
}

/** Writes a small file durably. After a crash it is complete or the old one. */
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
export async function openExisting(vfs: Vfs, path: string): Promise<Directory> {
  const directory = await vfs.openDirectory(path);
  if (directory === null) throw new DirectoryUnusableError(path, "There is no such directory");
  return directory;
}

/** Name of the lock file. It is empty and stays. */
export const LOCK_NAME = "LOCK";

/**
 * Locks a data directory.
 *
 * @throws {DirectoryInUseError} if another process holds the lock
 */
export async function lockDirectory(directory: Directory): Promise<Lock> {
  const lock = await directory.tryLock(LOCK_NAME);
  if (lock === null) throw new DirectoryInUseError(directory.path);
  return lock;
}
