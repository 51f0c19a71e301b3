// A target is a place that keeps backups: a directory or a bucket. It holds backup files, and in the
// folder `log` the pieces of the log between them. FORMAT.md describes both.

import { join } from "node:path";
import { errorMessageOf } from "@raftkv/core";
import type { SettingNames } from "../config/setting_names.ts";

/** The top of a target, or its folder of log pieces. */
export type Folder = "" | "log/";

/** A file in a target. */
export interface StoredFile {
  /** Its name within its folder. */
  readonly name: string;
  /** Whether a part of it is missing. */
  readonly isIncomplete?: boolean;
  /** Set unless it is plain or has the first backup key: it has a later one, or none of them. */
  readonly key?: "earlier" | "unknown";
}

/** Stores files, whole or not at all. */
export interface BackupTarget {
  /** The path of the directory, or the URL of the bucket. */
  readonly location: string;
  /**
   * Whether each request and each byte read costs money. Such a target checks its own contents, and is
   * left alone while the store is idle.
   */
  readonly isRemote: boolean;
  /** Identifies the key that new files get; empty if they are plain. */
  readonly keyId: string;
  /** Returns the files in a folder. A missing directory has none, but a missing bucket is an error. */
  list(folder: Folder): Promise<readonly StoredFile[]>;
  /**
   * Reads a file in chunks, each of which is valid until the next one is read.
   *
   * @throws {BackupGoneError} if it does not exist
   * @throws {BackupDamagedError} if the target finds it changed or incomplete
   */
  get(path: string): AsyncIterable<Uint8Array>;
  /**
   * Stores a file durably. It appears only once `verify` has accepted its content. The first chunk can
   * be read without the cost of the others.
   *
   * @returns False if another writer has the name of this backup. No chunk has been read then.
   */
  put(
    path: string,
    chunks: Chunks,
    verify?: (chunks: AsyncIterable<Uint8Array>) => unknown,
  ): Promise<boolean>;
  /** Removes a file, if there is one. */
  remove(path: string): Promise<void>;
  /** Returns the size of a file; null if there is none. */
  sizeBytesOf(path: string): Promise<number | null>;
  /** Prepares for a new backup of a store, and removes what abandoned writes have left. */
  prepare(storeId: string): Promise<void>;
  /** Makes all listed files durable. */
  sync(): Promise<void>;
}

/** The content of a file. */
export type Chunks = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

/** A file was deleted before it could be read, for example by another member that shares the target. */
export class BackupGoneError extends Error {
  constructor(path: string) {
    super(`Cannot read "${path}": It is missing`);
  }
}

/** None of the backup keys opens a file. */
export class BackupKeyError extends Error {
  constructor(path: string) {
    super(`Wrong backup key: "${path}" was encrypted with a key that is not among the given ones`);
  }
}

/** Returns the path of a file in a target. */
export function pathIn(location: string, name: string): string {
  return location.startsWith("s3://") ? `${location}/${name}` : join(location, name);
}

/** Returns why a call of a target has failed, in words that are the same for each attempt. */
export function describeTargetFailure(error: unknown, names: SettingNames): string {
  // On Windows, only the name of the error shows this cause.
  const isFile = error instanceof Error &&
    (error.name === "NotADirectory" || "code" in error && error.code === "ENOTDIR");
  if (isFile) return `Not a directory: ${names.of("backup-dir")} names a file, or a path below one`;
  // Deno appends the system call and the path.
  return errorMessageOf(error).split(/: \w+ '/)[0]!;
}
