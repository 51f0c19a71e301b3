// Runs one seed and prints all details.

import { type SeedReport, shrink } from "@raftkv/sim";
import { SIMULATORS } from "./simulators.ts";
import type { BatchOptions, ReplayOptions } from "./options.ts";
import { failureLines, planFlags, seedLine } from "./text.ts";

/** Runs it; returns whether every promise was kept. */
export async function replay(options: ReplayOptions): Promise<boolean> {
  const { simulator, seed, limits } = options;
  const onLine = options.trace ? { onLine: (line: string) => console.log(line) } : {};
  const report = await SIMULATORS[simulator].runSeed(seed, { ...limits, ...onLine });
  console.log(seedLine(report));
  if (report.violation === null) {
    const marks = [...report.marks].map(([mark, count]) => `${mark} ${count}`);
    if (marks.length > 0) console.log(`hit: ${marks.join(", ")}`);
    return true;
  }
  const page = (await showFailure(report, options)).violation?.page;
  if (options.timeline !== null && page !== undefined) {
    Deno.writeTextFileSync(options.timeline, page);
    console.log(`What clients saw: ${options.timeline}`);
  }
  return false;
}

/** Prints a failing run, after shrinking it if that is asked for. Returns the report that it printed. */
export async function showFailure(
  report: SeedReport,
  options: BatchOptions | ReplayOptions,
): Promise<SeedReport> {
  const { simulator, limits } = options;
  let failed = { report, limits };
  if (options.shrink) {
    failed = await shrink(SIMULATORS[simulator], failed, (smaller) => {
      console.error(`still fails: ${planFlags(simulator, smaller)}`);
    });
  }
  for (const line of failureLines(simulator, failed)) console.log(line);
  return failed.report;
}
