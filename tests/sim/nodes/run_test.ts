// Whole nodes under faults and an operator.

import { assert, assertEquals } from "@std/assert";
import { type SimulatorName, SIMULATORS } from "../../../tools/sim/simulators.ts";
import { failureLines } from "../../../tools/sim/text.ts";
import { slow } from "../../support/needs.ts";

/** Runs the seeds, and the last of them once more: its trace must not depend on earlier runs. */
async function runSeeds(simulator: SimulatorName, from: number, count: number): Promise<void> {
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

Deno.test("whole nodes keep their promises, and a seed is one run", () => runSeeds("nodes", 1, 4));

slow.test("whole nodes keep their promises in further seeds", () => runSeeds("nodes", 5, 56));

Deno.test("the nodes of a program's own machine keep their promises", () =>
  runSeeds("machine", 1, 2));

slow.test("they keep them in further seeds", () => runSeeds("machine", 3, 50));
