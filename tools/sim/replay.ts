/**
 * Runs one seed and prints all details.
 *
 * @module
 */
import type { Shrunk } from "@raftkv/sim";
import { shrink } from "@raftkv/sim/internal";
import { type SimulatorName, SIMULATORS } from "./simulators.ts";
import type { ReplayOptions } from "./options.ts";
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
  const failed = options.shrink ? await shrunk(simulator, { report, limits }) : { report, limits };
  for (const line of failureLines(simulator, failed)) console.log(line);
  const page = failed.report.violation?.page;
  if (options.timeline !== null && page !== undefined) {
    Deno.writeTextFileSync(options.timeline, page);
    console.log(`What clients saw: ${options.timeline}`);
  }
  return false;
}

/** Shrinks a failing run, and prints each step. */
export function shrunk(simulator: SimulatorName, failed: Shrunk): Promise<Shrunk> {
  return shrink(SIMULATORS[simulator], failed, (smaller) => {
    console.error(`still fails: ${planFlags(simulator, smaller)}`);
  });
}
