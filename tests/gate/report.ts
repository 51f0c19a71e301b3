// Reads the output of jobs: the passed, failed and skipped tests, and the cause of a failure.

/** Begins the name of each test of `deno task test:system`. */
export const SYSTEM_TAG = "[system]";

/** The environment variable that must be 0 for those tests to run. */
export const SKIP_SYSTEM_TESTS = "SKIP_SYSTEM_TESTS";

/** Ends the reason for skipping one of those tests in another task. */
export const RUN_BY_SYSTEM_TASK = "run by deno task test:system";

/** Begins the line that gives the place of a skipped test, and the reason. */
export const SKIP_NOTICE = "Skipping";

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
  const { announced, named, unnamed } = skipsIn(output);
  const unexplained = unnamed.slice(announced.length).map(() => "no reason given");
  const skipped = [...named, ...announced, ...unexplained];
  return { passed: Number(passed), failed: Math.max(Number(failed), ok ? 0 : 1), skipped };
}

/** Whether a job has left a test to `deno task test:system`, which would not select it by its name. */
export function hasUntaggedSystemTest(output: string): boolean {
  const { announced, unnamed } = skipsIn(output);
  const deferred = announced.filter((reason) => reason.endsWith(RUN_BY_SYSTEM_TASK));
  return deferred.length > unnamed.filter((line) => line.startsWith(SYSTEM_TAG)).length;
}

const NOTICE = new RegExp(`^${SKIP_NOTICE} .*?:\\d+: (.*)$`, "gm");

/**
 * Returns the reasons that the options of tests have announced, the reasons in the names of steps,
 * and the result lines of the skipped tests whose names have none.
 */
function skipsIn(output: string): Record<"announced" | "named" | "unnamed", string[]> {
  const reasonOf = (line: string) => line.split(" (skipped: ")[1]?.split(") ... ")[0];
  const ignored = output.split("\n").filter((line) => line.includes(" ... ignored ("));
  return {
    announced: Array.from(output.matchAll(NOTICE), ([, reason = ""]) => reason),
    named: ignored.flatMap((line) => reasonOf(line) ?? []),
    unnamed: ignored.filter((line) => reasonOf(line) === undefined),
  };
}

/** The most lines of a failed job that the end of the log repeats. */
const CAUSE_LINES_MAX = 20;

/** Returns the last lines of a failed job up to the summary of its tests, without stack frames. */
export function causeOf(output: string): string {
  const end = [...output.matchAll(SUMMARY)].findLast(([line]) => line.startsWith("FAILED"))?.index;
  return output.slice(0, end).split("\n").filter((line) => !/^\s*$|^\s+at /.test(line))
    .slice(-CAUSE_LINES_MAX).join("\n");
}

/** Whether a line ends a test or step. A notice about a slow test puts the result on a line alone. */
export function isResultLine(line: string): boolean {
  return /(?:^| \.\.\.) (?:ok|FAILED|ignored) \(/.test(line);
}

/** Matches the output of a test. The last block of a hung job has no end. */
const TEST_OUTPUT = /^------- output -------$[^]*?(?:^----- output end -----$|(?![^]))/gm;

/** Says where a job was when it was killed. Deno prints the name of a test before it runs the test. */
export function hangNoticeOf(stdout: string, minutes: number): string {
  let running: string | undefined;
  for (const line of stdout.replace(TEST_OUTPUT, "").split("\n")) {
    // Steps are indented.
    if (line.startsWith("  ")) continue;
    running = isResultLine(line) ? undefined : /^(.*) \.\.\.(?:$|')/.exec(line)?.[1] ?? running;
  }
  const place = running === undefined
    ? "No test was running: the job was loading, or it or one of its processes did not end"
    : `The test that hung: ${running}`;
  return `Killed after ${minutes} minutes without a result. ${place}`;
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
