// Errors of a data directory, one class for each thing that an operator does about it.

import type { NodeIdentity } from "./identity.ts";

/** The location of damage. */
export interface CorruptLocation {
  /** Name of the file; the path of the directory if a file is missing. */
  readonly file: string;
  /** Offset of the first wrong byte, or null if it is not a single place. */
  readonly offsetBytes: number | null;
  /** Description of the damage. */
  readonly reason: string;
}

/** A file does not hold what was durable in it. The store changed nothing in the directory. */
export class CorruptLogError extends Error {
  /** Name of the class. */
  override readonly name: string = "CorruptLogError";
  /** Name of the file; the path of the directory if a file is missing. */
  readonly file: string;
  /** Offset of the first wrong byte, or null if it is not a single place. */
  readonly offsetBytes: number | null;
  /** Description of the damage. */
  readonly reason: string;

  /** Builds the message. */
  constructor(damage: CorruptLocation) {
    super(messageOf(damage));
    this.file = damage.file;
    this.offsetBytes = damage.offsetBytes;
    this.reason = damage.reason;
  }
}

/**
 * The end of the log or the last vote may be missing, and nothing in the directory says what they
 * were. The node could break its promises and must be replaced.
 */
export class LostLogError extends CorruptLogError {
  /** Name of the class. */
  override readonly name = "LostLogError";

  /** Builds the message. */
  constructor(damage: CorruptLocation) {
    super(damage);
    this.message +=
      "; the node may have lost its vote or acknowledged entries, and must be replaced";
  }
}

function messageOf({ file, offsetBytes, reason }: CorruptLocation): string {
  const place = offsetBytes === null ? "" : ` at byte ${offsetBytes}`;
  return `Cannot open "${file}"${place}: ${reason}`;
}

/** The directory belongs to another cluster or node. */
export class IdentityMismatchError extends Error {
  /** Always `IdentityMismatchError`. */
  override readonly name = "IdentityMismatchError";
  /** Name of the file that says so. */
  readonly file: string;
  /** The node that tried to open it. */
  readonly expected: NodeIdentity;
  /** The node that it belongs to. */
  readonly found: NodeIdentity;

  /** Builds the message. */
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
  /** Its format version. */
  readonly version: number;

  /**
   * Builds the message.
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

/** Another process has the directory open. */
export class DirectoryInUseError extends Error {
  /** Always `DirectoryInUseError`. */
  override readonly name = "DirectoryInUseError";
  /** Path of the data directory. */
  readonly directory: string;

  /**
   * Builds the message.
   *
   * @param directory Its path.
   * @param reason Who has it open.
   */
  constructor(directory: string, reason = "Another process has it open") {
    super(`Cannot open data directory "${directory}": ${reason}`);
    this.directory = directory;
  }
}

/** The directory cannot be made, read or written. */
export class DirectoryUnusableError extends Error {
  /** Always `DirectoryUnusableError`. */
  override readonly name = "DirectoryUnusableError";
  /** Path of the data directory. */
  readonly directory: string;
  /** Reason that the system gave. */
  readonly reason: string;

  /**
   * Builds the message.
   *
   * @param reason Reason that the system gave, with a capital and without a full stop.
   */
  constructor(directory: string, reason: string, options?: ErrorOptions) {
    super(`Cannot use data directory "${directory}": ${reason}`, options);
    this.directory = directory;
    this.reason = reason;
  }
}

/**
 * A write or sync failed, so the content of the disk is unknown. The store accepts no more calls,
 * and its node must end. `cause` is the first failure.
 */
export class StoreFailedError extends Error {
  /** Always `StoreFailedError`. */
  override readonly name = "StoreFailedError";

  /**
   * Builds the message.
   *
   * @param cause The first failure.
   */
  constructor(cause: unknown) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    super(`Cannot continue with the data directory: ${reason}`, { cause });
  }
}
