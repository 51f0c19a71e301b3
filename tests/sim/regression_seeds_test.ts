// Seeds that have failed. Add one here when you mend its cause. A seed's run changes with the code, so
// the cause also needs a test of its own. `deno task sim` runs new seeds.

import type { SimulatorName } from "../../tools/sim/simulators.ts";
import { BEFORE_RELEASE, needs, slow } from "../support/needs.ts";
import { checkSeed } from "./nodes/run_seeds.ts";

// deno-fmt-ignore
const SEEDS: readonly (readonly [SimulatorName, readonly number[]])[] = [
  ["replicas", [
    58, 257, 621, 736, 1293, 4665, 7730, 8231, 8485, 8711, 15566, 15618, 16306, 20051, 22267,
    24281, 30343, 103392, 900064, 900163,
  ]],
  ["nodes", [951, 50574, 1360415, 1363024, 1363036, 1364050, 1364051, 1364165, 1366232, 1366254, 1366260, 1366431, 7620070, 9200155, 9910007, 10400096]],
  ["machine", [1360054, 1360178, 1361021, 1361070, 1364027, 1364144]],
  ["liveness", [1364140, 8700002, 8700004, 9100220, 9200081, 10500094]],
];

// Each seed is a test, so that the gate's limit for a hang applies to one run.
for (const [simulator, seeds] of SEEDS) {
  for (const seed of seeds) {
    Deno.test(
      `[system] the regression seed ${seed} of the simulator "${simulator}" breaks no invariant`,
      // A run of whole nodes takes about ten times as long. The gate runs other seeds of them.
      simulator === "replicas" ? slow : needs(BEFORE_RELEASE),
      async () => void await checkSeed(simulator, seed),
    );
  }
}
