// Reads the output of jobs: the passed, failed and skipped tests, and the cause of a failure.

/** Begins the name of each test of `deno task test:system`. */
export const SYSTEM_TAG = "[system]";

/** The environment variable that must be 0 for those tests to run. */
export const SKIP_SYSTEM_TESTS = "SKIP_SYSTEM_TESTS";

/** The result of a job. */
export interface Count {
  readonly passed: number;
  readonly failed: number;
  /** The reason of each skipped test or step. */
  readonly skipped: readonly string[];
}

/** The last line of `deno test`. */
const SUMMARY = /^(?:ok|FAILED) \| (\d+) passed(?: \(\d+ steps?\))? \| (\d+) failed/gm;

/**
 * Counts a finished job: its tests if it ran some, itself otherwise. A failed job counts at least
 * one failure, even if its summary has none: a crash after the last test is a failure.
 */
export function countOf(output: string, ok: boolean): Count {
  const [, passed = ok ? 1 : 0, failed = 0] = [...output.matchAll(SUMMARY)].at(-1) ?? [];
  const skipped = output.split("\n").filter((line) => line.includes(" ... ignored ("))
    .map((line) => line.split(" (skipped: ")[1]?.split(") ... ")[0] ?? "no reason given");
  return { passed: Number(passed), failed: Math.max(Number(failed), ok ? 0 : 1), skipped };
}

/** The most lines of a failed job that the end of the log repeats. */
const CAUSE_LINES_MAX = 20;

/** Returns the last lines of a failed job up to the summary of its tests, without stack frames. */
export function causeOf(output: string): string {
  const end = [...output.matchAll(SUMMARY)].findLast(([line]) => line.startsWith("FAILED"))?.index;
  return output.slice(0, end).split("\n").filter((line) => !/^\s*$|^\s+at /.test(line))
    .slice(-CAUSE_LINES_MAX).join("\n");
}

/** Returns a line for each reason to skip, and then the total. */
export function summaryOf(counts: readonly Count[]): string {
  const reasons = Map.groupBy(counts.flatMap(({ skipped }) => skipped).sort(), (each) => each);
  const total = (field: "passed" | "failed") => counts.reduce((sum, each) => sum + each[field], 0);
  return [
    ...Array.from(reasons, ([reason, { length }]) => `${length} skipped: ${reason}`),
    `${total("passed")} passed, ${total("failed")} failed`,
  ].join("\n");
}
