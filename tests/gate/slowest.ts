// Finds the slowest tests in the output of jobs.

/** The time that a test took, while other jobs ran beside it. */
export interface Timing {
  readonly job: string;
  readonly test: string;
  readonly ms: number;
}

const TESTS_SHOWN = 10;

/** The end of a result line of `deno test`. Shorter times are in `ms`, longer ones in `s` or `m`. */
const RESULT = / \.\.\. (?:ok|FAILED) \((?:(\d+)ms|(?:(\d+)m)?(\d+)s)\)$/;

/** The notice with which `deno test` interrupts the result line of a test that takes minutes. */
const STILL_RUNNING = /(?<=^| \.\.\.)'.* has been running for over \(\w+\)\n/gm;

/** Returns the times of a job's tests. Steps, which are indented, count as a part of their test. */
export function timingsOf(job: string, output: string): Timing[] {
  return output.replace(STILL_RUNNING, "").split("\n").flatMap((line) => {
    const match = RESULT.exec(line);
    if (match === null || line.startsWith(" ")) return [];
    const [, ms = 0, minutes = 0, seconds = 0] = match;
    const test = line.slice(0, match.index);
    return [{ job, test, ms: Number(ms) + 1_000 * (60 * Number(minutes) + Number(seconds)) }];
  });
}

/** Returns a paragraph with the ten slowest tests; null if no test has run. */
export function slowestOf(timings: readonly Timing[]): string | null {
  if (timings.length === 0) return null;
  const lines = timings.toSorted((a, b) => b.ms - a.ms).slice(0, TESTS_SHOWN)
    .map(({ job, test, ms }) => `${`${Math.round(ms / 1_000)} s`.padStart(9)} ${job}: ${test}`);
  return ["The slowest tests:", ...lines].join("\n");
}
