/**
 * Errors of a data directory. Each class calls for a different action by the operator.
 *
 * @module
 */

import { errorMessageOf } from "@raftkv/core";
import type { NodeIdentity } from "./identity.ts";

/** Where corruption was found in a data directory, and what is wrong there. */
interface CorruptLocation {
  /** Name of the file; the path of the directory if the error names no single file. */
  readonly file: string;
  /**
   * Offset at which the check failed, such as the start of a record with a wrong checksum; null if
   * the corruption has no single location.
   */
  readonly offsetBytes: number | null;
  /** What is wrong with the data, such as "Checksum does not match". */
  readonly reason: string;
}

/**
 * A file of the data directory no longer holds data that was durably written to it. If `openStore`
 * throws this error, it has not changed the directory.
 */
export class CorruptLogError extends Error {
  /** `CorruptLogError`, or `LostLogError` for that subclass. */
  override readonly name: string = "CorruptLogError";
  /** Name of the file; the path of the directory if the error names no single file. */
  readonly file: string;
  /**
   * Offset at which the check failed, such as the start of a record with a wrong checksum; null if
   * the corruption has no single location.
   */
  readonly offsetBytes: number | null;
  /** What is wrong with the data, such as "Checksum does not match". */
  readonly reason: string;

  /** Creates the error, with a message that names the file, the offset and the reason. */
  constructor(damage: CorruptLocation) {
    super(describeCorruptLocation(damage));
    this.file = damage.file;
    this.offsetBytes = damage.offsetBytes;
    this.reason = damage.reason;
  }
}

/**
 * The end of the log or the last vote may be missing, and the remaining files do not say what was
 * lost. The node could vote twice or deny entries that it has acknowledged, so it must be replaced.
 */
export class LostLogError extends CorruptLogError {
  /** Always `LostLogError`. */
  override readonly name = "LostLogError";

  /** Creates the error, with a message that also says that the node must be replaced. */
  constructor(damage: CorruptLocation) {
    super(damage);
    this.message +=
      "; the node may have lost its vote or acknowledged entries, and must be replaced";
  }
}

function describeCorruptLocation({ file, offsetBytes, reason }: CorruptLocation): string {
  const place = offsetBytes === null ? "" : ` at byte ${offsetBytes}`;
  return `Cannot open "${file}"${place}: ${reason}`;
}

/** The directory belongs to another cluster or node. */
export class IdentityMismatchError extends Error {
  /** Always `IdentityMismatchError`. */
  override readonly name = "IdentityMismatchError";
  /** The file whose header names a different cluster or node, or the path of the directory. */
  readonly file: string;
  /** The identity of the node that tried to open the directory. */
  readonly expected: NodeIdentity;
  /** The identity that is stored in the directory. */
  readonly found: NodeIdentity;

  /** Creates the error, with a message that names both identities. */
  constructor(
    mismatch: {
      readonly file: string;
      readonly expected: NodeIdentity;
      readonly found: NodeIdentity;
    },
  ) {
    const { file, expected, found } = mismatch;
    super(
      `Cannot open "${file}" as node "${expected.nodeId}" of cluster "${expected.clusterId}": ` +
        `It belongs to node "${found.nodeId}" of cluster "${found.clusterId}"`,
    );
    this.file = file;
    this.expected = expected;
    this.found = found;
  }
}

/** A later release wrote the file, in a format that this one does not know. */
export class UnsupportedFormatError extends Error {
  /** Always `UnsupportedFormatError`. */
  override readonly name = "UnsupportedFormatError";
  /** Name of the file. */
  readonly file: string;
  /** The format version of the file, or of the state that it holds. */
  readonly version: number;

  /**
   * Creates the error, with a message that names the file and both versions.
   *
   * @param versionMax The newest version this release reads.
   */
  constructor(file: string, { version, versionMax }: { version: number; versionMax: number }) {
    super(
      `Cannot open "${file}": Its format is ${version}, the newest known here is ${versionMax}`,
    );
    this.file = file;
    this.version = version;
  }
}

/** Another process, or another store of this process, has the directory open. */
export class DirectoryInUseError extends Error {
  /** Always `DirectoryInUseError`. */
  override readonly name = "DirectoryInUseError";
  /** Path of the data directory. */
  readonly directory: string;

  /**
   * Creates the error, with a message that names the directory.
   *
   * @param directory Path of the data directory.
   * @param reason A sentence that says who has the directory open.
   */
  constructor(directory: string, reason = "Another process has it open") {
    super(`Cannot open data directory "${directory}": ${reason}`);
    this.directory = directory;
  }
}

/** The data directory cannot be created, read or written, or its content does not suit this use. */
export class DirectoryUnusableError extends Error {
  /** Always `DirectoryUnusableError`. */
  override readonly name = "DirectoryUnusableError";
  /** Path of the data directory. */
  readonly directory: string;
  /** Why the directory cannot be used, such as "Permission denied". */
  readonly reason: string;

  /**
   * Creates the error, with a message that names the directory and the reason.
   *
   * @param reason Why the directory cannot be used, capitalized and without a full stop.
   */
  constructor(directory: string, reason: string, options?: ErrorOptions) {
    super(`Cannot use data directory "${directory}": ${reason}`, options);
    this.directory = directory;
    this.reason = reason;
  }
}

/**
 * The store was closed, or an operation such as a write or sync failed, so that the content of the
 * disk is unknown. The store accepts no more calls, and its node must end. `cause` is the first
 * failure.
 */
export class StoreFailedError extends Error {
  /** Always `StoreFailedError`. */
  override readonly name = "StoreFailedError";

  /**
   * Creates the error, with a message that quotes that of `cause`.
   *
   * @param cause The first failure.
   */
  constructor(cause: unknown) {
    const reason = errorMessageOf(cause);
    super(`Cannot continue with the data directory: ${reason}`, { cause });
  }
}

/**
 * A read has failed, and the caller should repeat it later. The store stays usable. `cause` is the error
 * of the read, such as too many open files.
 */
export class RetryableReadError extends Error {
  /** Always `RetryableReadError`. */
  override readonly name = "RetryableReadError";

  /** Creates the error, with a message that quotes that of `cause`. */
  constructor(cause: unknown) {
    super(`Cannot read the data directory for now: ${errorMessageOf(cause)}`, { cause });
  }
}

/** An operation failed because the disk or the quota is full, or the file size limit is reached. */
export class NoSpaceError extends Error {
  /** Always `NoSpaceError`. */
  override readonly name = "NoSpaceError";
}
