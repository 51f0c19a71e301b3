// The table of the counted instructions.

/** The instructions for one request in each round of one build. */
export interface Count {
  readonly work: string;
  readonly build: string;
  readonly rounds: readonly number[];
}

/**
 * Returns the lowest rounds in Markdown, since work that timers start only adds to a round. With two
 * builds, the last column is the change from the first to the second.
 */
export function countTable(counts: readonly Count[]): string {
  const builds = [...new Set(counts.map(({ build }) => build))];
  const columns = builds.length === 2 ? [...builds, "Change"] : builds;
  const rows = [...Map.groupBy(counts, ({ work }) => work)].map(([work, ofWork]) => {
    const lowest = ofWork.map(({ rounds }) => Math.min(...rounds));
    const change = lowest.length === 2 ? [PERCENT.format(lowest[1]! / lowest[0]! - 1)] : [];
    return [work, ...lowest.map(formatCount), ...change];
  });
  return [["Instructions", ...columns], ["-", ...columns.map(() => "-:")], ...rows]
    .map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}

/** Whether another round comes within 3% of the lowest. Otherwise the true count may be lower still. */
export function isConfirmed(rounds: readonly number[]): boolean {
  const lowest = Math.min(...rounds);
  return rounds.filter((round) => round <= 1.03 * lowest).length > 1;
}

/** Rounds a count to hundreds. */
export function formatCount(count: number): string {
  return (100 * Math.round(count / 100)).toLocaleString("en");
}

const PERCENT = new Intl.NumberFormat("en", {
  style: "percent",
  signDisplay: "exceptZero",
  minimumFractionDigits: 1,
});
