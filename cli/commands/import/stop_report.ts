// Says what an import has stored when it ends early, whatever its source.

import { countWithNoun } from "../../parse/units.ts";

/** The final counts of an import that stopped early, once no request is in flight. */
export interface ImportCounts {
  /**
   * The number of keys at the start of the source that are all stored or skipped. It is the value
   * for `--skip`.
   */
  readonly done: number;
  /** The number of keys that this run has stored, including any beyond the first `done`. */
  readonly stored: number;
  /** The number of keys in writes whose outcome is unknown. */
  readonly unknown: number;
}

/**
 * Returns the end of the error message: the counts, and how to continue.
 *
 * @param past The value for `--skip` that also skips the failed key. It is given only if that key
 * would fail again.
 */
export function describeCountsAndHowToResume(
  { done, stored, unknown }: ImportCounts,
  past?: number,
): string {
  const clauses = [];
  if (done > 0) clauses.push(`${countWithNoun(done, "key")} done`);
  if (stored !== done) clauses.push(`this run stored ${countWithNoun(stored, "key")}`);
  if (unknown > 0) clauses.push(`the outcome of ${countWithNoun(unknown, "key")} is unknown`);
  if (clauses.length === 0) clauses.push("nothing was stored");
  const resume = `continue with --skip ${done}`;
  const leaveOut = `leave it out with --skip ${past}`;
  if (done > 0) {
    clauses.push(past === undefined ? resume : `correct it and ${resume}, or ${leaveOut}`);
  } else if (past !== undefined) clauses.push(`correct it, or ${leaveOut}`);
  return clauses.join("; ");
}

/**
 * Returns the end of the error message of a dry run. Its `--skip` is for the import that has stopped
 * there, since it would otherwise leave out all earlier keys too.
 */
export function describeDryStop(past: number | undefined): string {
  const advice =
    `; correct it, or let the import stop there and then leave it out with --skip ${past}`;
  return `nothing was stored${past === undefined ? "" : advice}`;
}
