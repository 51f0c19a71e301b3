// A short try of each simulator: a few seeds with a short storm, and a shallow search.

import { assert, assertEquals } from "@std/assert";
import { Explorer } from "@raftkv/sim/explore";
import { type SimulatorName, SIMULATORS } from "../../tools/sim/simulators.ts";
import { failureLines } from "../../tools/sim/text.ts";
import { heavy } from "../support/heavy.ts";
import { quick } from "../support/test_options.ts";

const RUNS: Readonly<Record<SimulatorName, { seeds: number; stormMsMax: number }>> = {
  replicas: { seeds: 4, stormMsMax: 10_000 },
  nodes: { seeds: 2, stormMsMax: 3_000 },
  machine: { seeds: 2, stormMsMax: 3_000 },
  liveness: { seeds: 1, stormMsMax: 3_000 },
};

for (const simulator of Object.keys(RUNS) as SimulatorName[]) {
  const { seeds, ...limits } = RUNS[simulator];
  for (let seed = 1; seed <= seeds; seed++) {
    // The quick tests keep one run of Raft alone, and one of whole nodes.
    const options = seed === 1 && ["replicas", "machine"].includes(simulator) ? quick : heavy;
    Deno.test(
      `short run ${seed} of the simulator "${simulator}" breaks no invariant`,
      options,
      async () => {
        const report = await SIMULATORS[simulator].runSeed(seed, limits);
        assert(report.violation === null, failureLines(simulator, { report, limits }).join("\n"));
        assert(report.answered > 0, `Seed ${seed} answered no request`);
      },
    );
  }
}

Deno.test("an exhaustive search of all seven-event sequences in a new cluster finds no invariant violation", () => {
  const bounds = { terms: 2, entries: 2, crashes: 1, reads: 1, states: Infinity };
  const search = new Explorer({ ...bounds, start: "new", depth: 7 });
  const { violation, depth } = search.run();
  assertEquals([violation && search.tell(violation.path).join("\n"), depth], [null, 7]);
});
