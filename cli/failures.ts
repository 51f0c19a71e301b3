// Errors of the command line itself, not of the cluster.

import { KvError } from "@raftkv/client";
import { EXIT, type ExitCode } from "./exit_code.ts";

/** A wrong command line: exit code 2, and a hint at the help. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

/** Runs work with arguments from the command line; its `TypeError` becomes a {@linkcode UsageError}. */
export function asUsage<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw error instanceof TypeError ? new UsageError(error.message) : error;
  }
}

/** A command that failed for a reason of its own. */
export class CommandFailure extends Error {
  override readonly name = "CommandFailure";
  /** The stable name of the failure, for `--json`. */
  readonly code: string;
  readonly exitCode: ExitCode;

  /** Creates the failure with a message of one line. */
  constructor(
    message: string,
    { code, exitCode = EXIT.failed }: { code: string; exitCode?: ExitCode },
  ) {
    super(message);
    this.code = code;
    this.exitCode = exitCode;
  }
}

/** An input that cannot be read, with the number of the wrong line. */
export class BadLine extends Error {
  override readonly name = "BadLine";
  /** Counted from 1. */
  readonly line: number;

  constructor(line: number, reason: string) {
    super(reason);
    this.line = line;
  }
}

/** Returns the message of any thrown value, after its line if it has one. */
export function reasonOf(error: unknown): string {
  if (error instanceof BadLine) return `Line ${error.line}: ${error.message}`;
  return error instanceof Error ? error.message : String(error);
}

/** Returns the message of an error without its full stop, for a sentence that goes on. */
export function clauseOf(error: unknown): string {
  return reasonOf(error).replace(/\.$/, "");
}

/** Whether a failure is that of a write that may have been applied. */
export function isInDoubt(error: unknown): boolean {
  return error instanceof KvError
    ? error.outcome === "unknown"
    : error instanceof CommandFailure && error.exitCode === EXIT.unknown;
}

/** Whether a message is that of a refused connection. Windows words it in the user's language. */
export function saysRefused(message: string): boolean {
  return /refused|\(os error 10061\)/i.test(message);
}
