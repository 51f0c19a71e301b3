// The file system of the machine. No other file of this package uses the `Deno` API.
// The README.md of this folder has the sources for the differences between systems.

import { DirectoryUnusableError, NoSpaceError } from "../errors.ts";
import type { Directory, File, Lock, Vfs } from "./vfs.ts";

/** The real file system, accessed through Deno. Only the owner may read the files that it creates. */
export const denoVfs: Vfs = {
  async openDirectory(path: string): Promise<Directory | null> {
    const kind = await withDirectoryUnusableError(path, () => pathKindOf(path));
    if (kind === null) return null;
    if (kind !== "directory") throw new DirectoryUnusableError(path, "It is not a directory");
    return new DenoDirectory(path);
  },

  async createDirectory(path: string): Promise<Directory> {
    checkDenoSupportsLocks(Deno.FsFile.prototype, Deno.version.deno);
    const existing = await this.openDirectory(path);
    if (existing !== null) return existing;
    await withDirectoryUnusableError(path, () => makeDurably(path));
    return new DenoDirectory(path);
  },
};

/** Returns `count` cryptographically random bytes; `count` must be at most 65,536. */
export function systemRandomBytes(count: number): Uint8Array<ArrayBuffer> {
  return crypto.getRandomValues(new Uint8Array(count));
}

/**
 * Matches an absolute path on Unix or Windows. `node:path` is not used, because browsers load this
 * file.
 */
const ABSOLUTE_PATH_PATTERN = /^(?:[/\\]|[A-Za-z]:)/;

const DIRECTORY_MODE = 0o700;
const FILE_MODE = 0o600;

class DenoDirectory implements Directory {
  readonly path: string;
  /** The absolute path, which stays right if the program changes its working directory. */
  readonly #location: string;

  constructor(path: string) {
    this.path = path;
    this.#location = ABSOLUTE_PATH_PATTERN.test(path) ? path : join(Deno.cwd(), path);
  }

  list(): Promise<readonly string[]> {
    return withDirectoryUnusableError(this.path, () =>
      retryWhileOutOfFiles(async () => {
        const names: string[] = [];
        for await (const { name, isFile } of Deno.readDir(this.#location)) {
          if (isFile) names.push(name);
        }
        return names;
      }));
  }

  async create(name: string): Promise<File> {
    return new DenoFile(
      await this.#openFile(name, { read: true, truncate: true, ...CREATE_FILE_OPEN_OPTIONS }),
    );
  }

  async open(name: string, mode: "read" | "write"): Promise<File> {
    return new DenoFile(await this.#openFile(name, { read: true, write: mode === "write" }));
  }

  async rename(from: string, to: string): Promise<void> {
    await withSharingRetryAndNoSpaceError(() =>
      Deno.rename(join(this.#location, from), join(this.#location, to))
    );
    if (Deno.build.os !== "windows") return;
    // On Windows a rename is not flushed, and a directory cannot be synced, so flush the file
    // instead.
    await withSharingRetryAndNoSpaceError(async () => {
      using file = await this.#openFile(to, { write: true });
      await file.sync();
    });
  }

  async remove(name: string, options?: Parameters<Directory["remove"]>[1]): Promise<void> {
    // Keep the file open to free it gradually. Windows cannot remove an open file, so there it is
    // freed at once, as is a file that cannot be opened.
    using file = options?.isGradual === true && Deno.build.os !== "windows"
      ? await this.#openFile(name, { write: true }).catch(() => null)
      : null;
    await withSharingRetryAndNoSpaceError(() => Deno.remove(join(this.#location, name)));
    if (file === null) return;
    const { size, nlink } = await file.stat();
    if (nlink !== 0 || size <= TRUNCATE_STEP_BYTES) return;
    // Make the removal durable first, so that a crash cannot leave a truncated file under the name.
    await this.sync();
    await freeUnlinkedFileGradually(file, { sizeBytes: size, onStep: options?.onStep });
  }

  async sync(): Promise<void> {
    await syncDirectory(this.#location);
  }

  async tryLock(name: string): Promise<Lock | null> {
    checkDenoSupportsLocks(Deno.FsFile.prototype, Deno.version.deno);
    const file = await withDirectoryUnusableError(
      this.path,
      () => this.#openFile(name, CREATE_FILE_OPEN_OPTIONS),
    );
    if (!await file.tryLock(true)) {
      file.close();
      return null;
    }
    return { release: () => unlockAndClose(file) };
  }

  async fileId(name: string): Promise<string | null> {
    try {
      const { dev, ino } = await Deno.stat(join(this.#location, name));
      return `${dev}:${ino}`;
    } catch (error) {
      if (error instanceof Deno.errors.NotFound || errorCodeOf(error) === "ENOTDIR") return null;
      throw error;
    }
  }

  #openFile(name: string, options: Deno.OpenOptions): Promise<Deno.FsFile> {
    return withNoSpaceError(() =>
      retryWhileOutOfFiles(() => Deno.open(join(this.#location, name), options))
    );
  }
}

/** Releases the lock of a file, and closes the file. */
export function unlockAndClose(file: Pick<Deno.FsFile, "unlockSync" | "close">): void {
  try {
    // Closing alone keeps the lock while a starting child process shares the descriptor. The
    // directory could then not be opened again at once.
    file.unlockSync();
  } catch {
    // Closing releases the lock too. Wine reports an error for every unlock.
  }
  file.close();
}

/**
 * Frees an unlinked file by truncating it in steps. Otherwise the file system would free all its
 * blocks in one transaction, for which every other sync would have to wait.
 */
async function freeUnlinkedFileGradually(
  file: Deno.FsFile,
  { sizeBytes, onStep }: { sizeBytes: number; onStep: (() => void) | undefined },
): Promise<void> {
  try {
    for (
      let leftBytes = sizeBytes - TRUNCATE_STEP_BYTES;
      leftBytes > 0;
      leftBytes -= TRUNCATE_STEP_BYTES
    ) {
      await file.truncate(leftBytes);
      await file.syncData();
      onStep?.();
    }
  } catch (error) {
    // On copy-on-write file systems a truncation needs space. Closing the file frees the rest.
    if (!isOutOfSpace(error)) throw error;
  }
}

const TRUNCATE_STEP_BYTES = 4_194_304;

function withSharingRetryAndNoSpaceError(change: () => Promise<void>): Promise<void> {
  return withNoSpaceError(() => retryOnSharingViolation(change, Deno.build.os));
}

const CREATE_FILE_OPEN_OPTIONS: Deno.OpenOptions = { write: true, create: true, mode: FILE_MODE };

class DenoFile implements File {
  readonly #file: Deno.FsFile;
  /** Current file position, so that consecutive writes need no seek. */
  #positionBytes = 0;

  constructor(file: Deno.FsFile) {
    this.#file = file;
  }

  async sizeBytes(): Promise<number> {
    return (await this.#file.stat()).size;
  }

  async readAt(offsetBytes: number, target: Uint8Array): Promise<number> {
    this.#seek(offsetBytes);
    let filled = 0;
    while (filled < target.length) {
      const count = await this.#file.read(target.subarray(filled));
      if (count === null) break;
      filled += count;
      this.#positionBytes += count;
    }
    return filled;
  }

  writeAt(offsetBytes: number, bytes: Uint8Array): void {
    this.#seek(offsetBytes);
    let written = 0;
    while (written < bytes.length) {
      try {
        const count = this.#file.writeSync(bytes.subarray(written));
        written += count;
        this.#positionBytes += count;
      } catch (error) {
        throw toNoSpaceError(error);
      }
    }
  }

  async truncate(sizeBytes: number): Promise<void> {
    // On copy-on-write file systems a truncation needs space, too.
    await withNoSpaceError(() => this.#file.truncate(sizeBytes));
  }

  async syncData(): Promise<void> {
    await this.#file.syncData();
  }

  close(): void {
    this.#file.close();
  }

  #seek(offsetBytes: number): void {
    if (offsetBytes === this.#positionBytes) return;
    this.#positionBytes = this.#file.seekSync(offsetBytes, Deno.SeekMode.Start);
  }
}

/** Returns the kind of a path, or null if it does not exist. */
async function pathKindOf(path: string): Promise<"directory" | "other" | null> {
  try {
    return (await Deno.stat(path)).isDirectory ? "directory" : "other";
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return null;
    throw error;
  }
}

/** Creates a directory and its missing parents, and makes each durable by syncing its parent. */
export async function makeDurably(path: string): Promise<void> {
  const parent = parentOf(path);
  if (parent !== path && await pathKindOf(parent) === null) await makeDurably(parent);
  try {
    await Deno.mkdir(path, { mode: DIRECTORY_MODE });
  } catch (error) {
    if (!(error instanceof Deno.errors.AlreadyExists)) throw error;
  }
  await syncDirectory(parent);
}

/** Syncs a directory, which makes earlier creations, renames and removals in it durable. */
export async function syncDirectory(path: string): Promise<void> {
  // Windows cannot open a directory as a file; NTFS journals names by itself.
  if (Deno.build.os === "windows") return;
  const directory = await retryWhileOutOfFiles(() => Deno.open(path, { read: true }));
  try {
    await directory.sync();
  } finally {
    directory.close();
  }
}

/** Calls `open`, and retries for some seconds while it fails because too many files are open. */
async function retryWhileOutOfFiles<T>(open: () => Promise<T>): Promise<T> {
  for (let pauseMs = 1;; pauseMs *= 2) {
    try {
      return await open();
    } catch (error) {
      if (!isOutOfFiles(error) || pauseMs > 5_000) throw error;
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  }
}

/** Whether the process or the system has reached its limit of open files (EMFILE, ENFILE). */
export function isOutOfFiles(error: unknown): boolean {
  return Deno.build.os !== "windows" && /\(os error 2[34]\)/.test(String(error));
}

/** Runs an operation and turns the errors of a full disk into {@linkcode NoSpaceError}. */
async function withNoSpaceError<T>(operation: () => Promise<T>): Promise<T> {
  try {
    return await operation();
  } catch (error) {
    throw toNoSpaceError(error);
  }
}

function toNoSpaceError(error: unknown): unknown {
  return isOutOfSpace(error)
    ? new NoSpaceError("No space left on the disk", { cause: error })
    : error;
}

/**
 * Whether an error means a full disk, a full quota or the file size limit. Deno has an error code
 * only for a full disk, so the operating system's error number in the message is checked too.
 */
export function isOutOfSpace(error: unknown, os: OperatingSystem = Deno.build.os): boolean {
  return errorCodeOf(error) === "ENOSPC" || hasErrno(error, NO_SPACE_ERRNOS_BY_OS[os]);
}

/**
 * Whether the error of a read says nothing about the disk: the process lacks descriptors, memory or a
 * permission, or another program holds the file.
 */
export function isUnrelatedToDisk(error: unknown, os?: OperatingSystem): boolean {
  if (UNRELATED_CODES.includes(errorCodeOf(error) ?? "")) return true;
  // The playground's disks fail too, and a browser has no `Deno`.
  return OS_ERROR_PATTERN.test(String(error)) &&
    hasErrno(error, UNRELATED_ERRNOS_BY_OS[os ?? Deno.build.os]);
}

function hasErrno(error: unknown, errnos: readonly number[] = []): boolean {
  return error instanceof Error &&
    errnos.includes(Number(OS_ERROR_PATTERN.exec(error.message)?.[1]));
}

const OS_ERROR_PATTERN = /\(os error (\d+)\)/;

type OperatingSystem = typeof Deno.build.os;

/** The errors of `node:fs` have such a code. Most of Deno's own have only a number in their message. */
const UNRELATED_CODES = ["EPERM", "EINTR", "EAGAIN", "ENOMEM", "EACCES", "ENFILE", "EMFILE"];
const UNRELATED_ERRNOS_BY_OS: Readonly<Partial<Record<OperatingSystem, readonly number[]>>> = {
  linux: [1, 4, 11, 12, 13, 23, 24],
  darwin: [1, 4, 35, 12, 13, 23, 24],
  windows: [4, 5, 8, 14, 32, 33, 1_450],
};

/**
 * The error numbers of each operating system for a full disk, a full quota and the file size limit.
 */
const NO_SPACE_ERRNOS_BY_OS: Readonly<Partial<Record<OperatingSystem, readonly number[]>>> = {
  linux: [28, 122, 27],
  darwin: [28, 69, 27],
  windows: [112, 1_295, 223],
};

/**
 * Runs an operation, and turns errors such as a denied permission or a read-only or full file
 * system into {@linkcode DirectoryUnusableError}.
 */
async function withDirectoryUnusableError<T>(
  path: string,
  operation: () => Promise<T>,
): Promise<T> {
  try {
    return await operation();
  } catch (error) {
    const reason = unusableDirectoryReason(error);
    if (reason === null) throw error;
    throw new DirectoryUnusableError(path, reason, { cause: error });
  }
}

function unusableDirectoryReason(error: unknown): string | null {
  if (error instanceof Deno.errors.NotCapable) {
    return error.message.startsWith("Requires all access")
      ? "Deno opens paths under /dev, /proc and /sys only with all permissions, and raftkv serve " +
        "gives some up. Use a tmpfs at another path"
      : "Deno was started without the permission";
  }
  if (error instanceof NoSpaceError) return error.message;
  if (isOutOfSpace(error)) return "No space left on the disk";
  return PATH_ERROR_TEXTS_BY_CODE[errorCodeOf(error) ?? ""] ?? null;
}

const PATH_ERROR_TEXTS_BY_CODE: Readonly<Record<string, string>> = {
  EACCES: "Permission denied",
  EPERM: "Operation not permitted",
  EROFS: "The file system is read-only",
  ENOTDIR: "A part of the path is not a directory",
  ENOENT: "A part of the path cannot be created",
};

function errorCodeOf(error: unknown): string | null {
  if (!(error instanceof Error) || !("code" in error)) return null;
  return typeof error.code === "string" ? error.code : null;
}

function join(directory: string, name: string): string {
  return directory.endsWith("/") ? directory + name : `${directory}/${name}`;
}

function parentOf(path: string): string {
  const trimmed = path.replace(/(^|[^/\\])[/\\]+$/, "$1");
  const end = Math.max(trimmed.lastIndexOf("/"), trimmed.lastIndexOf("\\"));
  if (end < 0) return trimmed === "" ? path : ".";
  return end === 0 ? trimmed.slice(0, 1) : trimmed.slice(0, end);
}

/**
 * Throws if this Deno is too old to have `tryLock` on files. Without a lock, two nodes could open
 * the same directory.
 *
 * @throws {Error} with the advice to upgrade
 */
export function checkDenoSupportsLocks(file: object, version: string): void {
  if ("tryLock" in file) return;
  throw new Error(
    `Cannot lock a data directory: Deno ${version} is too old; run deno upgrade, or use npx deno@latest`,
  );
}

/**
 * Renames or removes a file. Windows refuses that while a virus scanner or an indexer has the file
 * open (access denied, sharing violation), so there it tries again for two seconds.
 */
export async function retryOnSharingViolation(
  change: () => Promise<void>,
  os: string,
): Promise<void> {
  for (let pauseMs = 1;; pauseMs *= 2) {
    try {
      return await change();
    } catch (error) {
      const isHeld = os === "windows" && /\(os error (?:5|32)\)/.test(String(error));
      if (!isHeld || pauseMs > 1_024) throw error;
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  }
}
