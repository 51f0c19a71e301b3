// Says what an import has stored when it ends early, whatever its source.

import { counted } from "../../parse/units.ts";

/** The keys of an import that has no request in flight. */
export interface ImportCounts {
  /** The keys at the start of the source that are stored or skipped, without a gap. */
  readonly done: number;
  /** The keys that this run has stored, including those after a gap. */
  readonly stored: number;
  /** The keys of writes whose outcome is unknown. */
  readonly unknown: number;
}

/**
 * Returns the end of the error message: the counts, and how to continue.
 *
 * @param past The number of keys up to the one that has failed, if it would fail again.
 */
export function describeStop({ done, stored, unknown }: ImportCounts, past?: number): string {
  const clauses = [];
  if (done > 0) clauses.push(`${counted(done, "key")} done`);
  if (stored !== done) clauses.push(`this run stored ${counted(stored, "key")}`);
  if (unknown > 0) clauses.push(`the outcome of ${counted(unknown, "key")} is unknown`);
  if (clauses.length === 0) clauses.push("nothing was stored");
  const resume = `continue with --skip ${done}`;
  const leaveOut = `leave it out with --skip ${past}`;
  if (done > 0) {
    clauses.push(past === undefined ? resume : `correct it and ${resume}, or ${leaveOut}`);
  } else if (past !== undefined) clauses.push(`correct it, or ${leaveOut}`);
  return clauses.join("; ");
}
