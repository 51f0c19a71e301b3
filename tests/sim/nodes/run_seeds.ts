// Runs seeds of a simulator. Several files share them, so that the gate runs them in separate jobs.

import { assert, assertEquals } from "@std/assert";
import { type SimulatorName, SIMULATORS } from "../../../tools/sim/simulators.ts";
import { failureLines } from "../../../tools/sim/text.ts";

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
    const report = await runSeed(seed, {});
    assert(report.violation === null, failureLines(simulator, { report, limits: {} }).join("\n"));
    answered += report.answered;
    lastDigest = report.digest;
  }
  const { digest } = await runSeed(from + count - 1, {});
  assertEquals(digest, lastDigest, "I42 equal seeds give equal traces");
  assert(answered >= count * answeredMeanMin, `${answered} requests were answered`);
}
