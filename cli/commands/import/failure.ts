// The errors of an import.

import { KvError } from "@raftkv/client";
import type { CliContext, InputFile } from "../../context.ts";
import { EXIT } from "../../exit_code.ts";
import {
  BadLine,
  CommandFailure,
  hasUnknownOutcome,
  reasonOf,
  reasonWithoutFullStop,
} from "../../failures.ts";
import type { ImportFailure } from "./importer.ts";
import { SkippableBadLine } from "../../sources/pair.ts";
import { describePair } from "./key_names.ts";
import { describeCountsAndHowToResume, describeDryStop } from "./stop_report.ts";

/**
 * Opens a file, or standard input for `-`, whose size is not known.
 *
 * @throws {CommandFailure} if it cannot be read
 */
export async function openSource(
  context: CliContext,
  path: string,
): Promise<Pick<InputFile, "stream"> & { readonly sizeBytes?: number }> {
  try {
    return path === "-" ? { stream: context.stdin } : await context.openFile(path);
  } catch (error) {
    const reason = error instanceof Deno.errors.NotFound
      ? "There is no such file"
      : reasonOf(error);
    throw new CommandFailure(`Cannot open "${path}": ${reason}`, { code: "file_not_readable" });
  }
}

/** Returns the error for a failed import. It names the place in the input, and says how to continue. */
export function toImportCommandFailure(
  { before, pair, error }: ImportFailure,
  { stored = 0, unknown = 0, signal, isDry = false }: {
    readonly isDry?: boolean;
    readonly stored?: number;
    readonly unknown?: number;
    readonly signal: AbortSignal;
  },
): CommandFailure {
  const isStopped = signal.aborted && error === signal.reason;
  const what = isStopped
    ? "Stopped"
    : pair !== undefined
    ? `Cannot store ${describePair(pair)}: ${reasonWithoutFullStop(error)}`
    : error instanceof BadLine
    ? `Cannot read line ${error.line}: ${error.message}`
    : error instanceof Deno.errors.IsADirectory
    ? "Cannot import a folder: Use raftkv sync"
    : `Cannot read ${before > 0 ? "further" : "the input"}: ${reasonOf(error)}`;
  const past = isCausedByPair(error) ? before + 1 : undefined;
  const counts = { done: before, stored, unknown };
  return new CommandFailure(
    `${what}; ${isDry ? describeDryStop(past) : describeCountsAndHowToResume(counts, past)}`,
    {
      code: isStopped
        ? "interrupted"
        : error instanceof KvError || error instanceof CommandFailure
        ? error.code
        : "bad_line",
      exitCode: unknown > 0 ? EXIT.unknown : EXIT.failed,
    },
  );
}

/**
 * The error codes that are caused by one key or value, so that the import can go on if that pair is
 * skipped.
 */
const SINGLE_PAIR_ERROR_CODES: readonly string[] = [
  "body_too_large",
  "invalid_body",
  "invalid_key",
  "permission_denied",
  "value_too_large",
];

/** Whether a write of one key, or the reading of its line, would fail again in the same way. */
export function isCausedByPair(error: unknown): boolean {
  return error instanceof SkippableBadLine ||
    ((error instanceof KvError || error instanceof CommandFailure) && !hasUnknownOutcome(error) &&
      SINGLE_PAIR_ERROR_CODES.includes(error.code));
}
