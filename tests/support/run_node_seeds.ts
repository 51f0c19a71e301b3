/**
 * A batch of simulated runs of whole nodes.
 *
 * @module
 */

import { assert, assertEquals } from "@std/assert";
import { runSeed } from "@raftkv/sim-nodes";
import { failureLines } from "../../tools/sim/text.ts";

/** Least average number of answered requests in a run. */
const ANSWERED_MEAN_MIN = 50;

/** Runs the seeds, and the last of them once more: its trace must not depend on earlier runs. */
export async function runNodeSeeds(from: number, count: number): Promise<void> {
  let [answered, digest] = [0, ""];
  for (let seed = from; seed < from + count; seed++) {
    const report = await runSeed(seed);
    assert(report.violation === null, failureLines("nodes", { report, limits: {} }).join("\n"));
    answered += report.answered;
    digest = report.digest;
  }
  assertEquals(
    (await runSeed(from + count - 1)).digest,
    digest,
    "I42 equal seeds give equal traces",
  );
  assert(answered >= count * ANSWERED_MEAN_MIN, `${answered} requests were answered`);
}
