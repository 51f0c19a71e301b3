// Errors of the command line itself, not of the cluster.

import { KvError } from "@raftkv/client";
import { errorMessageOf } from "@raftkv/core/error-message";
import { EXIT, type ExitCode } from "./exit_code.ts";

/** An error in the command line. It causes exit code 2, and a pointer to `--help`. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

/** Runs work with arguments from the command line; its `TypeError` becomes a {@linkcode UsageError}. */
export function withTypeErrorsAsUsage<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw error instanceof TypeError ? new UsageError(error.message) : error;
  }
}

/**
 * A failure that the command itself reports, with an error code and an exit code, as opposed to a
 * `KvError` from the cluster.
 */
export class CommandFailure extends Error {
  override readonly name = "CommandFailure";
  /** The stable name of the failure, for `--json`. */
  readonly code: string;
  readonly exitCode: ExitCode;

  /** Creates the failure with its message for the user. */
  constructor(
    message: string,
    { code, exitCode = EXIT.failed }: { code: string; exitCode?: ExitCode },
  ) {
    super(message);
    this.code = code;
    this.exitCode = exitCode;
  }
}

/** A syntax or format error in an input file, with the number of its line. */
export class BadLine extends Error {
  override readonly name = "BadLine";
  /** The line number, counted from 1. */
  readonly line: number;

  constructor(line: number, reason: string) {
    super(reason);
    this.line = line;
  }
}

/** Returns the message of any thrown value, preceded by the line number for a `BadLine`. */
export function reasonOf(error: unknown): string {
  if (error instanceof BadLine) return `Line ${error.line}: ${error.message}`;
  return errorMessageOf(error);
}

/** Returns the message of an error without its full stop, for a sentence that goes on. */
export function reasonWithoutFullStop(error: unknown): string {
  return reasonOf(error).replace(/\.$/, "");
}

/** Whether an error means that the outcome of a write is unknown, so that it may have been applied. */
export function hasUnknownOutcome(error: unknown): boolean {
  return error instanceof KvError
    ? error.outcome === "unknown"
    : error instanceof CommandFailure && error.exitCode === EXIT.unknown;
}

/**
 * Whether an error message says that a connection was refused. Windows localizes the text, so its
 * error number is matched too.
 */
export function mentionsConnectionRefused(message: string): boolean {
  return /refused|\(os error 10061\)/i.test(message);
}
