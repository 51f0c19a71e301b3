// Whole nodes under faults and an operator.

import { assert, assertEquals } from "@std/assert";
import { SIMULATORS } from "../../../tools/sim/simulators.ts";
import { failureLines } from "../../../tools/sim/text.ts";
import { slow } from "../../support/needs.ts";

const { runSeed, answeredMeanMin } = SIMULATORS.nodes;

/** Runs the seeds, and the last of them once more: its trace must not depend on earlier runs. */
async function runSeeds(from: number, count: number): Promise<void> {
  let answered = 0;
  let lastDigest = "";
  for (let seed = from; seed < from + count; seed++) {
    const report = await runSeed(seed, {});
    assert(report.violation === null, failureLines("nodes", { report, limits: {} }).join("\n"));
    answered += report.answered;
    lastDigest = report.digest;
  }
  const { digest } = await runSeed(from + count - 1, {});
  assertEquals(digest, lastDigest, "I42 equal seeds give equal traces");
  assert(answered >= count * answeredMeanMin, `${answered} requests were answered`);
}

Deno.test("whole nodes keep their promises, and a seed is one run", () => runSeeds(1, 4));

slow.test("whole nodes keep their promises in further seeds", () => runSeeds(5, 66));
