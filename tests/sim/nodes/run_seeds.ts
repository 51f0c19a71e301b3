// Runs seeds of a simulator.

import { assert, assertEquals } from "@std/assert";
import type { SeedReport } from "@raftkv/sim";
import { type SimulatorName, SIMULATORS } from "../../../tools/sim/simulators.ts";
import { failureLines } from "../../../tools/sim/text.ts";

/** Runs a seed, and fails if it breaks an invariant. */
export async function checkSeed(simulator: SimulatorName, seed: number): Promise<SeedReport> {
  const report = await SIMULATORS[simulator].runSeed(seed, {});
  assert(report.violation === null, failureLines(simulator, { report, limits: {} }).join("\n"));
  return report;
}

/** Runs the seeds, and the last of them once more: its trace must not depend on earlier runs. */
export async function runSeeds(
  simulator: SimulatorName,
  from: number,
  count: number,
): Promise<void> {
  const { runSeed, answeredMeanMin } = SIMULATORS[simulator];
  let answered = 0;
  let lastDigest = "";
  for (let seed = from; seed < from + count; seed++) {
    const report = await checkSeed(simulator, seed);
    answered += report.answered;
    lastDigest = report.digest;
  }
  const { digest } = await runSeed(from + count - 1, {});
  assertEquals(digest, lastDigest, "I42 equal seeds give equal traces");
  assert(answered >= count * answeredMeanMin, `${answered} requests were answered`);
}
