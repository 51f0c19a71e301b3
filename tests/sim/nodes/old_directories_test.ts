// Runs of whole nodes that begin with the directories of earlier releases.

import { assert, assertEquals } from "@std/assert";
import type { SeedReport } from "@raftkv/sim";
import { FEATURES, planOf, type RecordingSource, runSeed } from "@raftkv/sim-nodes";
import { OLD_DIRECTORIES_FEATURE } from "../../../sim/nodes/recorded/rise.ts";
import { RISE_COVERAGE_MARKS } from "../../../sim/nodes/rules.ts";
import { RECORDINGS } from "../../../tools/sim/recordings.ts";
import { failureLines } from "../../../tools/sim/text.ts";
import { heavy } from "../../support/heavy.ts";
import { slow } from "../../support/needs.ts";

const { name: FEATURE } = OLD_DIRECTORIES_FEATURE;

/** Leaves little more than the rise of a run. */
const LIMITS = {
  without: FEATURES.map(({ name }) => name).filter((name) => name !== FEATURE),
  stormMsMax: 200,
};

function* fittingSeeds(): Generator<number, never> {
  for (let seed = 1;; seed++) if (planOf(seed).faults.includes(FEATURE)) yield seed;
}

async function checkRun(seed: number, recordings: readonly RecordingSource[]): Promise<SeedReport> {
  const report = await runSeed(seed, { ...LIMITS, recordings });
  assert(report.violation === null, failureLines("nodes", { report, limits: LIMITS }).join("\n"));
  return report;
}

/** Runs seeds until they have reached all of `marks`. Returns those that 100 seeds do not reach. */
async function missedMarks(marks: readonly string[]): Promise<readonly string[]> {
  let missed = marks;
  for (const seed of fittingSeeds().take(100)) {
    const report = await checkRun(seed, RECORDINGS);
    missed = missed.filter((mark) => !report.marks.has(mark));
    if (missed.length === 0) break;
  }
  return missed;
}

Deno.test(
  "runs on old directories crash before the append, before the commit and after the commit of the rise",
  heavy,
  async () => {
    const crashes = RISE_COVERAGE_MARKS.filter((mark) => mark.startsWith("a crash"));
    assertEquals(crashes.length, 3);
    assertEquals(await missedMarks(crashes), []);
  },
);

Deno.test("a seed on old directories gives the same run twice", heavy, async () => {
  const seed = fittingSeeds().next().value;
  const first = await checkRun(seed, RECORDINGS);
  assertEquals((await checkRun(seed, RECORDINGS)).digest, first.digest);
});

Deno.test("[system] runs on old directories reach every situation of the rise", slow, async () => {
  assertEquals(await missedMarks(RISE_COVERAGE_MARKS), []);
});

Deno.test(
  "[system] every recorded cluster rises with all its data, and then serves",
  slow,
  async () => {
    const seeds = fittingSeeds();
    for (const recording of RECORDINGS) {
      const { answered } = await checkRun(seeds.next().value, [recording]);
      assert(answered > 0, recording.name);
    }
  },
);
